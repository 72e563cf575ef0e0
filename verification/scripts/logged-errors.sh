# shellcheck shell=bash
# To be sourced: finds logged errors and uncaught exceptions in the output of brokers and programs.
#
#   expect_errors <name> ...   declares events, or exceptions, that the script provokes on purpose
#   check_logs <file> ...      prints the undeclared errors in those files, and fails if there are any

error_lines=$(cd "$(dirname "${BASH_SOURCE[0]}")/../test-output/src/test/resources" && pwd -P)/error-lines.txt
expected_errors=''

expect_errors() {
  expected_errors+=" $*"
}

# An error is named after its event, or after its exception if it has no event. The exception may be
# on the next line. Ratis logs the requests that happen to race with a kill, so its lines do not count.
check_logs() {
  local log status=0
  for log in "$@"; do
    [[ -f $log ]] || continue
    { grep -aE -A1 -f "$error_lines" "$log" || true; } | awk -v expected="$expected_errors " -v file="$log" '
      function judge(after, text, name) {
        text = head "\n" after
        if (match(head, /( event=|"event":")[a-z_0-9]+/)) name = substr(head, RSTART, RLENGTH)
        else if (match(text, /(\n|" |":"|due to |^Exception: )([a-z][a-z_0-9]*\.)+[A-Za-z_0-9$]+/))
          name = substr(text, RSTART, RLENGTH)
        sub(/.*[=".$]/, "", name)
        if ((name == "" || !index(expected, " " name " ")) && !seen[name]++) {
          print "undeclared error in " file ":\n" text
          failed = 1
        }
        head = ""
      }
      NR == FNR { errors = errors (errors == "" ? "" : "|") $0; next }
      head != "" { judge($0) }
      $0 ~ errors && $0 !~ / ERROR [^ ]+@group-/ { head = $0 }
      END { if (head != "") judge(""); exit failed }' "$error_lines" - >&2 || status=1
  done
  return $status
}
