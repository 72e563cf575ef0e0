# shellcheck shell=bash
# To be sourced after broker.sh: checks the manual in a package.

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd -P)

# expect_manual <folder>: it has the README and every page of the manual, and each of their links and
# pictures that works in the repository works there too
expect_manual() {
  local page target
  for page in "$repository"/{README.md,docs/*.md}; do
    page=${page#"$repository"/}
    [[ -s $1/$page ]] || fail "$1 lacks $page"
  done
  while read -r page; do
    while read -r target; do
      target=$(dirname "$page")/${target#']('}
      [[ -e $1/$target || ! -e $repository/$target ]] || fail "$1/$page links to the missing $target"
    done < <(grep -oE '\]\([^)#]+' "$1/$page")
  done < <(find "$1" -name '*.md' -printf '%P\n')
}
