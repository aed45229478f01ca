#!/bin/sh
# Weir: this script, and behind it the program and its Java runtime, compressed. They are unpacked
# once, into a directory named by their content, and run from there. Where that is:
# - WEIR_CACHE_DIR, if it is set;
# - /usr/local/lib/weir, if root has made that directory: what he unpacks there all users run;
# - the user's cache.
set -eu
content=@CONTENT@
first_byte=@FIRST_BYTE@
# The regular files inside, and their sizes in bytes, one a line.
files='@FILES@'
sizes='@SIZES@'
self=$0
temporary=

clean_up() {
    if [ -n "$temporary" ]; then rm -rf "$temporary"; fi
}

fail() {
    echo "error: $1" >&2
    exit 1
}

# Whoever may write what is run here may run what he likes as this user.
is_ours() {
    [ -d "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]
}

# Others may read it, but only its owner writes: where this user may write and it is not his, so may others.
is_shared() {
    [ -d "$1" ] && { [ -O "$1" ] || [ ! -w "$1" ]; }
}

# A system user's home is often the directory of its data, and 'weir format' wants that empty.
is_for_data() {
    if [ -e "$1/meta.properties" ]; then return 0; fi
    if [ ! -d "$1" ]; then return 1; fi
    for entry in "$1"/* "$1"/.[!.]*; do
        case ${entry##*/} in
            '*' | '.[!.]*' | lost+found) ;;
            *) return 1 ;;
        esac
    done
}

# Cleaners of caches delete single files, and an interrupted copy truncates them.
is_complete() {
    [ "$(cd "$1/$content" 2>/dev/null && stat -L -c %s $files 2>/dev/null)" = "$sizes" ]
}

# Not executable: the file system is noexec.
is_unpacked() {
    [ -x "$1/$content/runtime/bin/java" ] && is_complete "$1"
}

# restore DIRECTORY   replaces missing and truncated files with those in $temporary, each by a rename,
# so that running nodes and other starts keep the files that are intact.
restore() {
    target=$1/$content
    set -- $sizes
    for file in $files; do
        if [ "$(stat -L -c %s "$target/$file" 2>/dev/null)" != "$1" ]; then
            parent=$target/$file
            (umask 022 && mkdir -p "${parent%/*}") && mv -f "$temporary/$file" "$target/$file" || return 1
        fi
        shift
    done
}

payload() {
    tail -c "+$first_byte" "$self"
}

# unpack DIRECTORY   fails where DIRECTORY cannot be written, is full, or does not let programs run.
unpack() {
    # It is there already: either another start was faster, or no program may run there.
    if is_complete "$1"; then
        is_unpacked "$1"
        return
    fi
    mkdir -p "$1" 2>/dev/null || return 1
    temporary=$(mktemp -d "$1/.unpack.XXXXXX" 2>/dev/null) || return 1
    payload | { gzip -dc 2>/dev/null || : >"$temporary/incomplete"; } |
        tar -xpf - -C "$temporary" 2>/dev/null || : >"$temporary/incomplete"
    if [ ! -e "$temporary/incomplete" ]; then
        chmod 755 "$temporary"
        # The times inside are those of the build; this one says which directory is the newest.
        touch "$temporary"
        # A power cut must not leave empty files under a name that says complete.
        sync -f "$temporary" 2>/dev/null || :
        # Fails when the directory exists: it is damaged, or another start was faster.
        mv -T "$temporary" "$1/$content" 2>/dev/null || is_complete "$1" || restore "$1" 2>/dev/null || :
    elif ! payload | gzip -t 2>/dev/null; then
        fail "$self is damaged: copy it again"
    fi
    rm -rf "$temporary"
    temporary=
    is_unpacked "$1"
}

start() {
    directory=$1/$content
    shift
    exec "$directory/weir" "$@"
}

main() {
    trap clean_up EXIT
    trap 'exit 1' HUP INT TERM
    why=
    if [ -n "${WEIR_CACHE_DIR-}" ]; then
        cache=$WEIR_CACHE_DIR
    else
        shared=${WEIR_SHARED_DIR-/usr/local/lib/weir}
        if is_shared "$shared"; then
            if is_unpacked "$shared" || { [ -w "$shared" ] && unpack "$shared"; }; then start "$shared" "$@"; fi
        fi
        if [ -n "${XDG_CACHE_HOME-}" ]; then
            cache=$XDG_CACHE_HOME/weir
        elif [ -n "${HOME-}" ]; then
            cache=$HOME/.cache/weir
            if ! is_unpacked "$cache" && is_for_data "$HOME"; then
                why="$HOME is a data directory, or empty as one before 'weir format'"
            fi
        else
            why="HOME is not set"
        fi
    fi
    if [ -z "$why" ]; then
        if is_unpacked "$cache" || unpack "$cache"; then start "$cache" "$@"; fi
        why="cannot unpack into $cache"
    fi
    fallback=${TMPDIR:-/tmp}/weir-$(id -u)
    mkdir -m 700 "$fallback" 2>/dev/null || :
    is_ours "$fallback" ||
        fail "$why, and $fallback is not a directory of this user: set WEIR_CACHE_DIR"
    if ! is_unpacked "$fallback"; then
        unpack "$fallback" ||
            fail "$why, and cannot unpack into $fallback either: set WEIR_CACHE_DIR to a directory with 300 MB to write and run programs in"
        echo "weir: $why, so the program is in $fallback; WEIR_CACHE_DIR chooses another place" >&2
    fi
    start "$fallback" "$@"
}

main "$@"
exit 1
