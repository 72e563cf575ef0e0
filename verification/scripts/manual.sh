# shellcheck shell=bash
# To be sourced after broker.sh: checks the manual in a package, and takes code from its pages.

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

# expect_manual <folder>: it has the README and every page of the manual, and each of their links and
# pictures that works in the repository works there too
expect_manual() {
  local page target
  for page in "$repository"/{README.md,docs/*.md,docs/internals/*.md}; do
    page=${page#"$repository"/}
    [[ -s $1/$page ]] || fail "$1 lacks $page"
  done
  [[ ! -e $1/engine && ! -e $1/verification ]] || fail "$1 has folders that only contributors need"
  while read -r page; do
    while read -r target; do
      target=$(dirname "$page")/${target#']('}
      [[ -e $1/$target || ! -e $repository/$target ]] || fail "$1/$page links to the missing $target"
    done < <(grep -oE '\]\([^)#]+' "$1/$page")
  done < <(find "$1" -name '*.md' -printf '%P\n')
}

# snippet <page> <text>: prints the page's first code block or code span that contains the text,
# without prompts, and with $pasted in place of each PASTE-. Fails if there is none.
pasted=$(od -A n -N 16 -t x1 /dev/urandom | tr -d ' \n')
snippet() {
  awk -v text="$2" -v pasted="$pasted" '
    function offer(code) {
      gsub(/PASTE-/, pasted, code)
      if (!found && index(code, text)) printf "%s", found = code
    }
    /^```/ { offer(block); block = ""; fenced = !fenced; next }
    fenced { sub(/^\$ /, ""); block = block $0 "\n"; next }
    /^    / { block = block substr($0, 5) "\n"; next }
    {
      offer(block)
      block = ""
      for (i = split($0, parts, "`") - 1; i > 1; i -= 2) offer(parts[i] "\n")
    }
    END { offer(block); exit !found }' "$repository/$1" || fail "$1 has no code with '$2'"
}
