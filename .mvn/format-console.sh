#!/bin/sh
# format-console.sh [fix]   checks the format of the console's JavaScript and CSS; with `fix`, formats them in place.
# It needs Node.js with npm. The options are in .prettierrc.yaml.
set -eu
cd "$(dirname "$0")/.."
prettier=prettier@3.10.3
case ${1-check} in
    check) mode=--check ;;
    fix) mode=--write ;;
    *) echo "usage: .mvn/format-console.sh [fix]" >&2; exit 2 ;;
esac
if ! command -v npx >/dev/null 2>&1; then
    echo "error: npx was not found. Install Node.js with npm to format the console's sources" >&2
    exit 1
fi
if ! npx --yes --prefer-offline "$prettier" --log-level warn $mode 'broker-node/src/main/resources/console/*.{js,css}'; then
    if [ $mode = --check ]; then echo "error: the format check failed. To format the files, run .mvn/format-console.sh fix" >&2; fi
    exit 1
fi
