# AppCDS archives: the classes that a start needs, already parsed and verified. Part of the launcher, which sets home and java.
#
# shellcheck shell=sh disable=SC2154

agent_pid= # set only in the background job

# archive_kind ROLE FLAG...: the role, or tls if the agent may use TLS. Each class of an archive needs memory, even if it is not used.
archive_kind() {
    case "$* $(env | grep -E '^(ROLLCALL|ETCD)_')" in
        *https://* | *-cert* | *_CERT* | *-config-file* | *_CONFIG_FILE*) echo tls ;;
        auto*) echo voter ;;
        *) echo "$1" ;;
    esac
}

# JDK 25 and later can also keep linked classes and the profiles of methods, in an AOT cache. It is the archive of the kind aot.
has_aot_cache() {
    grep -qsE '^JAVA_VERSION="(2[5-9]|[3-9][0-9])' "${java%/bin/java}/release"
}

# BusyBox can lack cksum, and macOS md5sum.
checksum() { cksum 2>/dev/null || md5sum; }

# archive_of KIND: an archive is valid for one JDK, one build and one directory. The container image has one for all kinds.
archive_of() {
    image=$home/rollcall-$(checksum 2>/dev/null <"${java%/bin/java}/release" | cut -d ' ' -f 1).jsa
    if [ -e "$image" ]; then echo "$image"; else echo "$home/rollcall-$1-$(echo "$image" | checksum | cut -d ' ' -f 1).jsa"; fi
}

is_current() {
    [ -e "$1" ] && [ -z "$(find "$home/rollcall.jar" "$home/lib/" "$home/bench/rollcall-bench.jar" -newer "$1" 2>/dev/null)" ]
}

# Prints the archive of an agent that has most of the classes of a command, if there is one.
existing_archive() {
    for kind in tls client voter; do
        archive=$(archive_of "$kind")
        if [ -s "$archive" ] && is_current "$archive"; then
            echo "$archive"
            return
        fi
    done
}

create_all_archives() {
    for kind in voter client tls $(! has_aot_cache || echo aot); do
        create_archive "$kind" || true
        [ -s "$(archive_of "$kind")" ] || die "cannot create $(archive_of "$kind"); agents start without it, only slower"
    done
}

# start_archive_job KIND: creates the archive for later starts, beside the agent that this process becomes. The job holds none of
# the agent's streams open. It is no child of the agent, which would never reap it.
start_archive_job() (
    # shellcheck disable=SC2016,SC2046 # the new shell expands these; the image has no nice
    $(! command -v nice >/dev/null || echo nice) /bin/sh -c 'home=$1 java=$2; . "$home/lib/appcds.sh"; archive_job "$3" "$4"' \
        rollcall-archive "$home" "$java" "$1" $$ </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&- &
)

# archive_job KIND PID
archive_job() {
    agent_pid=$2
    echo 1000 >/proc/self/oom_score_adj # if memory runs out, the kernel kills the training first
    for _ in 1 2 3; do pause_job; done  # the agent starts first, or rejects its flags
    exec 9<"$home"
    while flock -n 9; [ $? = 1 ]; do pause_job; done # one training at a time, where flock exists
    is_current "$(archive_of "$1")" || create_archive "$1"
}

# Waits for a second, and ends the job if its agent has exited.
pause_job() {
    sleep 1
    kill -0 "$agent_pid" || kill -TERM $$
}

# create_archive KIND: starts an agent, which exits as soon as it is ready, and archives the classes that it has loaded.
create_archive() {
    find "$home" -maxdepth 1 -name 'archive.??????' -mmin +10 -exec rm -rf {} + 2>/dev/null || true # of a killed launcher
    # If the directory is read-only, agents start without an archive, only slower.
    scratch=$(mktemp -d "$home/archive.XXXXXX" 2>/dev/null) || return 0
    trap '{ kill -KILL ${!:-}; wait; } 2>/dev/null || true; remove_scratch; exit 143' HUP INT TERM
    echo "rollcall: preparing for faster starts ($1), once; this takes up to a minute" >&2 || true
    touch "$scratch/began"
    dump_archive "$1" || rm -f "$scratch/classes.jsa"
    # After a failure, an empty file prevents an attempt at each start. The job leaves none: it may only have lacked CPU time.
    if [ -e "$scratch/classes.jsa" ] || [ -z "$agent_pid" ]; then
        touch -r "$scratch/began" "$scratch/classes.jsa" # a build during the training makes the archive out of date
        sync "$scratch/classes.jsa" # the JVM does not verify an archive, so it must not be incomplete after a power failure
        rm -f "$home/rollcall-$1"-*.jsa
        mv "$scratch/classes.jsa" "$(archive_of "$1")"
    fi
    remove_scratch
    trap - HUP INT TERM
}

dump_archive() {
    if [ "$1" = aot ]; then
        run_java -XX:TieredStopAtLevel=4 -XX:AOTMode=record "-XX:AOTConfiguration=$scratch/profiles" \
            dev.rollcall.agent.server.AppCdsTraining aot "$scratch/aot" || return
        run_java -XX:AOTMode=create "-XX:AOTConfiguration=$scratch/profiles" "-XX:AOTCache=$scratch/classes.jsa"
        return
    fi
    train "$1" || return
    [ "$1" != tls ] || train client || return # both roles use this archive
    # Newer JDKs number the classes of each list.
    awk '{ sub(/ id: [0-9]+$/, "") } !seen[$0]++' "$scratch"/*.list >"$scratch/classes" || return
    run_java -Xshare:dump "-XX:SharedClassListFile=$scratch/classes" "-XX:SharedArchiveFile=$scratch/classes.jsa"
}

train() {
    run_java "-XX:DumpLoadedClassList=$scratch/$1.list" dev.rollcall.agent.server.AppCdsTraining "$1" "$scratch/$1"
}

# Runs in the background, because the shell handles no signal during a foreground command.
run_java() {
    (
        # A training must not take the settings of the real agent, or report to its systemd.
        # shellcheck disable=SC2046 # one word for each variable
        unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS NOTIFY_SOCKET $(env | grep -oE '^(ROLLCALL|ETCD)_[A-Z0-9_]*')
        exec "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms16m -Xmx64m -cp "$home/rollcall.jar" "$@"
    ) >"$scratch/log" 2>&1 &
    while [ -n "$agent_pid" ] && kill -0 $!; do pause_job; done
    wait $!
}

# The training of a client has a child process, which exits a moment later and may still write files.
remove_scratch() {
    rm -rf "$scratch" 2>/dev/null || { sleep 1 && rm -rf "$scratch"; }
}
