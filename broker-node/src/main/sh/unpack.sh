#!/bin/sh
# The Weir binary: this script, followed by a compressed archive of Weir and its Java runtime. The archive is unpacked
# once, into a directory named after its content hash, and run from there. The first of these locations applies:
# - WEIR_CACHE_DIR, if it is set;
# - /usr/local/lib/weir, if root has created it, which all users then share;
# - the user's cache directory.
set -eu
content=@CONTENT@
first_byte=@FIRST_BYTE@
# The regular files in the archive, and their sizes in bytes, one per line.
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

# Checks that this user owns the directory, because anyone who can write to it could run code as this user.
is_owned() {
    [ -d "$1" ] && [ ! -L "$1" ] && [ -O "$1" ]
}

# Checks that only the owner can write to the directory. If this user can write to it without owning it, so can others.
is_shared() {
    [ -d "$1" ] && { [ -O "$1" ] || [ ! -w "$1" ]; }
}

# A system user's home is often its data directory, which 'weir format' requires to be empty.
is_data_directory() {
    if [ -e "$1/meta.properties" ]; then return 0; fi
    if [ ! -d "$1" ]; then return 1; fi
    for entry in "$1"/* "$1"/.[!.]*; do
        case ${entry##*/} in
            '*' | '.[!.]*' | lost+found) ;;
            *) return 1 ;;
        esac
    done
}

# Cache cleaners delete individual files, and an interrupted copy truncates them.
is_complete() {
    [ "$(cd "$1/$content" 2>/dev/null && stat -L -c %s $files 2>/dev/null)" = "$sizes" ]
}

# The java binary is not executable if the file system is mounted noexec.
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

# unpack DIRECTORY   fails if DIRECTORY is not writable, is full, or is mounted noexec.
unpack() {
    # Already unpacked: either a concurrent start finished first, or the file system is mounted noexec.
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
        # The files have the build's timestamp, so the directory's timestamp identifies the newest version.
        touch "$temporary"
        # Sync before the rename, so that a power failure cannot leave empty files under the final name.
        sync -f "$temporary" 2>/dev/null || :
        # The rename fails if the directory exists, because it is incomplete or a concurrent start finished first.
        mv -T "$temporary" "$1/$content" 2>/dev/null || is_complete "$1" || restore "$1" 2>/dev/null || :
    elif ! payload | gzip -t 2>/dev/null; then
        fail "$self is corrupt; download or copy it again"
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
    reason=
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
            if ! is_unpacked "$cache" && is_data_directory "$HOME"; then
                reason="$HOME is a data directory, or empty and may become one"
            fi
        else
            reason="HOME is not set"
        fi
    fi
    if [ -z "$reason" ]; then
        if is_unpacked "$cache" || unpack "$cache"; then start "$cache" "$@"; fi
        reason="cannot unpack into $cache"
    fi
    fallback=${TMPDIR:-/tmp}/weir-$(id -u)
    mkdir -m 700 "$fallback" 2>/dev/null || :
    is_owned "$fallback" ||
        fail "$reason, and $fallback is not a directory owned by this user; set WEIR_CACHE_DIR"
    if ! is_unpacked "$fallback"; then
        unpack "$fallback" ||
            fail "$reason, and cannot unpack into $fallback either; set WEIR_CACHE_DIR to a writable directory that has 400 MB free and is not mounted noexec"
        echo "weir: $reason, so Weir was unpacked into $fallback; set WEIR_CACHE_DIR to choose another directory" >&2
    fi
    start "$fallback" "$@"
}

main "$@"
exit 1
