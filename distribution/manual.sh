#!/usr/bin/env bash
# Copies the README, the manual, and every file that they link to, directly or through another page. The
# files keep their relative paths, so that the links work wherever the copy is installed. Pages and
# sources for contributors stay out, and a link to one becomes its text and its path in the repository.
#
#   distribution/manual.sh FOLDER
set -euo pipefail
mkdir -p "$1"
folder=$(cd "$1" && pwd -P)
cd "$(dirname "${BASH_SOURCE[0]}")/.."

internal='(CONTRIBUTING\.md|engine|verification)'

# copy <path>: also follows the links of a page. URLs are not paths, and neither are broken links, which
# the tests of the documentation report.
copy() {
  local path link
  [[ -e $1 ]] || return 0
  path=$(realpath --no-symlinks --relative-to=. "$1")
  [[ $path != ../* && ! $path =~ ^$internal(/|$) ]] || return 0
  if [[ -d $path ]]; then
    mkdir -p "$folder/$path"
    for link in "$path"/*; do
      [[ -d $link ]] || copy "$link"
    done
  elif [[ ! -e $folder/$path ]]; then
    cp --parents "$path" "$folder"
    [[ $path == *.md ]] || return 0
    sed -i -E "s,\[([^][]*)\]\((\.\./)*(${internal}[^)#]*)[^)]*\),\1 (\`\3\` in the sources),g" "$folder/$path"
    while read -r link; do
      copy "$(dirname "$path")/$link"
    done < <(grep -oE '\]\([^)#: ]+[)#]' "$path" | sed 's/^..//; s/.$//' | sort -u)
  fi
}

for start in README.md CHANGELOG.md LICENSE docs docs/decisions docs/internals; do
  copy "$start"
done
