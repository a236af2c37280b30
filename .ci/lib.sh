# shellcheck shell=bash
# The runner behind .ci/run and .ci/full. The leg NAME is the function leg_NAME of .ci/legs.sh.
# A failing leg does not stop the others. A leg that prints LEFT OUT or returns 77 counts as skipped.
# An excerpt of each failed leg is repeated before the summary, so that a truncated log still has the cause.

export CARGO_TERM_COLOR=${CARGO_TERM_COLOR:-never} PYTHONDONTWRITEBYTECODE=1
install=yes group='' apt_updated=''
passed=0 failed=0 skipped=0
summary=() excerpts=()

# excerpt LOG: prints a log's last lines, and then the panic messages of its failed Rust tests.
excerpt() {
    tail -n 40 "$1"
    sed -n '/^failures:$/,/^test result:/p' "$1" | grep -a -m 5 -A 8 ' panicked at ' | cut -c 1-500
}

# run_leg NAME: runs one leg and records its result.
run_leg() {
    local name=$1 began=$SECONDS status verdict out tee
    printf '\n=== %s\n' "$name"
    exec {out}> >(exec tee "$scratch/leg.log")
    tee=$!
    "leg_${name//-/_}" >&"$out" 2>&1
    status=$?
    exec {out}>&-
    # A process that outlives the leg may hold the pipe open.
    for _ in {1..50}; do kill -0 "$tee" 2>/dev/null && sleep 0.1 || break; done
    kill "$tee" 2>/dev/null
    wait "$tee" 2>/dev/null
    if [ "$status" -eq 77 ]; then
        verdict='LEFT OUT' skipped=$((skipped + 1))
    elif [ "$status" -ne 0 ]; then
        verdict="FAILED (exit $status)" failed=$((failed + 1))
        excerpts+=('' "=== $name: $verdict, excerpt" "$(excerpt "$scratch/leg.log")")
    elif grep -q 'LEFT OUT' "$scratch/leg.log"; then
        verdict='LEFT OUT in part' skipped=$((skipped + 1))
    else
        verdict=passed passed=$((passed + 1))
    fi
    summary+=("$(printf '%-16s %-18s %4d s' "$name" "$verdict" $((SECONDS - began)))")
    printf '=== %s: %s\n' "$name" "$verdict"
}

# within SECONDS COMMAND...: limits a command's time and ends the processes that it leaves behind.
# Cargo exits on the first signal; its tests get a minute to clean up.
within() {
    local seconds=$1 status
    shift
    timeout -k 60 "$seconds" "$@" &
    group=$!
    wait "$group"
    status=$?
    if [ "$status" -eq 124 ]; then
        printf '!!! not done within %d s: %s\n' "$seconds" "$*"
        for _ in {1..60}; do kill -0 -- "-$group" 2>/dev/null && sleep 1 || break; done
    fi
    kill -KILL -- "-$group" 2>/dev/null
    group=
    return "$status"
}

left_out() {
    printf '!!! LEFT OUT: %s\n' "$*"
    return 77
}

# need PACKAGE...: installs missing Debian packages if allowed. A check that still lacks its tool says so itself.
need() {
    local missing=() name
    [ "$install" = yes ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return 0
    for name in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null)" = installed ] || missing+=("$name")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    echo "installing ${missing[*]}"
    {
        [ -n "$apt_updated" ] || { apt-get update -qq && apt_updated=yes; }
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}"
    } >"$scratch/apt.log" 2>&1 || tail -n 5 "$scratch/apt.log"
}

tree_state() {
    { git status --porcelain && git diff; } 2>/dev/null | sha256sum
}

# main DEFAULT_LEGS [ARGUMENT...]
main() {
    local defaults chosen=() word usage="usage: $0 [--no-install] [--list] [LEG...]"
    read -ra defaults <<<"$1"
    shift
    for word in "$@"; do
        case $word in
            --no-install) install=no ;;
            --list) printf '%s\n' "${defaults[@]}"; return ;;
            -h | --help) echo "$usage"; return ;;
            *)
                declare -F "leg_${word//-/_}" >/dev/null \
                    || { printf "unknown leg or option '%s'\n%s\n" "$word" "$usage" >&2; return 2; }
                chosen+=("$word")
                ;;
        esac
    done
    [ ${#chosen[@]} -gt 0 ] || chosen=("${defaults[@]}")

    scratch=$(mktemp -d) || return
    trap 'rm -rf "$scratch"' EXIT
    trap '[ -z "$group" ] || kill -- "-$group" 2>/dev/null; exit 130' INT TERM
    tree_state >"$scratch/tree"
    for word in "${chosen[@]}"; do run_leg "$word"; done

    printf '%s\n' "${excerpts[@]}" '' "${summary[@]}" "total: $SECONDS s"
    printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
    [ "$failed" -eq 0 ] || return 1
    [ "$passed" -gt 0 ] || return 77
}
