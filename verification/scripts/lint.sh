#!/usr/bin/env bash
# Lints the JavaScript and TypeScript (ESLint, and tsc for the product's own), the shell scripts
# (ShellCheck) and the Python (Ruff, and mypy for the package) of the repository, except the files in
# verification/lint/exempt.txt.
#
#   verification/scripts/lint.sh
#
# Requires Node.js 26 or newer, and shellcheck, ruff and mypy, which verification/scripts/clients.sh installs.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
lint=verification/lint

for program in npm shellcheck ruff celery-python; do
  command -v $program >/dev/null || {
    echo "lint: $program is missing; verification/scripts/clients.sh installs it" >&2
    exit 1
  }
done
for folder in $lint clients/node; do
  [[ $folder/node_modules/.package-lock.json -nt $folder/package-lock.json ]] ||
    npm ci --prefix "$folder" --no-audit --no-fund --prefer-offline >/dev/null
done

javascript=() shell=() python=()
while IFS= read -r file; do
  [[ -f $file ]] || continue
  case ${file##*/} in
    *.js | *.mjs | *.cjs) javascript+=("$file") ;;
    *.sh) shell+=("$file") ;;
    *.py) python+=("$file") ;;
    *.*) ;;
    *) case $(head -n 1 "$file" | tr -d '\0') in
      '#!'*sh) shell+=("$file") ;;
      '#!'*python*) python+=("$file") ;;
    esac ;;
  esac
done < <(git -c core.quotePath=false ls-files --cached --others --exclude-standard |
  grep -vxFf $lint/exempt.txt)

# tsc also checks the exempt files, because the others import them. Their findings do not count.
check_types() {
  local findings status=0
  findings=$($lint/node_modules/.bin/tsc --project $lint --pretty false) || status=$?
  [[ -n $findings ]] || return $status
  awk -F '(' 'NR == FNR { exempt[$0]; next }
    /^[^ ]/ { counts = !($1 in exempt) }
    counts { print; found = 1 }
    END { exit found }' $lint/exempt.txt - <<<"$findings"
}

failed=()
$lint/node_modules/.bin/eslint --config $lint/eslint.config.js --max-warnings 0 "${javascript[@]}" ||
  failed+=(ESLint)
check_types || failed+=(tsc)
shellcheck --external-sources "${shell[@]}" || failed+=(ShellCheck)
((${#python[@]} == 0)) || ruff check --quiet --no-cache --config $lint/ruff.toml "${python[@]}" ||
  failed+=(Ruff)
(cd clients/python && celery-python -m mypy --cache-dir /dev/null --no-error-summary) || failed+=(mypy)
(cd clients/node && npx --no tsc -- --noEmit && npx --no eslint -- --max-warnings 0 src) || failed+=(TypeScript)

if ((${#failed[@]} > 0)); then
  echo "lint: failed: ${failed[*]}" >&2
  exit 1
fi
echo "lint: passed (${#javascript[@]} JavaScript, ${#shell[@]} shell and ${#python[@]} Python files)"
