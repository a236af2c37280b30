#!/bin/sh
# Installs a static Wardmesh program from a release, after checking its archive against the release's SHA256SUMS.
set -eu

usage='usage: install.sh [--sensor] [--to FOLDER] RELEASE

  RELEASE       The folder, or the http(s) URL, that holds SHA256SUMS and the archives
  --sensor      Install wardmesh-sensor instead of wardmesh
  --to FOLDER   Install there. Default: /usr/local/bin for root, else ~/.local/bin'

fail() {
    printf 'error: %s\n' "$*" >&2
    exit 1
}

misuse() {
    printf 'error: %s\n%s\n' "$*" "$usage" >&2
    exit 2
}

# fetch NAME: copies one file of the release into $scratch. An https URL is never redirected to http.
fetch() {
    case $release in
        https://*) protocols='=https' ;;
        http://*) protocols='=http,https' ;;
        *)
            cp -- "$release/$1" "$scratch/$1" || fail "cannot read $release/$1: name a folder or URL that holds the release's files"
            return
            ;;
    esac
    command -v curl >/dev/null || fail 'a download needs curl: install it, or download the files and name their folder'
    curl --fail --silent --show-error --location --proto "$protocols" --connect-timeout 30 --speed-time 60 \
        --output "$scratch/$1" "$release/$1" || fail "cannot download $release/$1: check the URL and the network"
}

program=wardmesh release='' folder=''
while [ $# -gt 0 ]; do
    case $1 in
        --sensor) program=wardmesh-sensor ;;
        --to)
            [ -n "${2:-}" ] || misuse '--to needs a folder'
            folder=$2
            shift
            ;;
        -h | --help) echo "$usage" && exit ;;
        -*) misuse "unknown option '$1'" ;;
        *)
            [ -z "$release" ] || misuse "unexpected argument '$1': name one release"
            release=${1%/}
            ;;
    esac
    shift
done
[ -n "$release" ] || misuse 'the folder or URL of a release is required'
if [ -z "$folder" ]; then
    if [ "$(id -u)" = 0 ]; then folder=/usr/local/bin; else folder=$HOME/.local/bin; fi
fi
[ "$(uname -s)" = Linux ] || fail "Wardmesh runs on Linux, and this is $(uname -s)"
command -v sha256sum >/dev/null || fail 'the checksum cannot be verified without sha256sum: install coreutils'

scratch=$(mktemp -d) staged=''
trap 'rm -rf -- "$scratch" ${staged:+"$staged"}' EXIT
trap 'exit 1' HUP INT TERM

fetch SHA256SUMS
platform=$(uname -m)-linux
entry=$(grep -E "^[0-9a-f]{64}  $program-[0-9][0-9A-Za-z.+-]*-$platform\.tar\.gz\$" "$scratch/SHA256SUMS") \
    || fail "$release/SHA256SUMS lists no archive of $program for $platform: name another release, or build from source"
[ "$(echo "$entry" | wc -l)" -eq 1 ] || fail "$release/SHA256SUMS lists several archives of $program: name a single release"
expected=${entry%% *} archive=${entry##* }

fetch "$archive"
actual=$(sha256sum <"$scratch/$archive" | cut -d ' ' -f 1)
[ "$actual" = "$expected" ] \
    || fail "$archive has the checksum $actual, but SHA256SUMS lists $expected. Nothing was installed: download the release again"

# Renaming replaces a running program, and a failure leaves the installed one as it was.
{ mkdir -p -- "$folder" && folder=$(CDPATH='' cd -- "$folder" && pwd) && staged=$(mktemp "$folder/.$program.XXXXXX"); } \
    || fail "cannot write to $folder: run as its owner, or choose another folder with --to"
[ ! -d "$folder/$program" ] || fail "$folder/$program is a folder: move it, or choose another folder with --to"
tar -xzOf "$scratch/$archive" "${archive%.tar.gz}/$program" >"$staged" || fail "cannot unpack $program from $archive into $folder"
chmod 755 "$staged"
"$staged" --version >/dev/null || fail "$program from $archive does not run in $folder. Nothing was installed"
mv -f "$staged" "$folder/$program"

echo "Installed $("$folder/$program" --version) as $folder/$program"
case :$PATH: in
    *:"$folder":*) ;;
    *) echo "Add $folder to PATH to run it by name." ;;
esac
