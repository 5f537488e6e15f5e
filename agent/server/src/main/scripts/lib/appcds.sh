# AppCDS archives: the classes that a start needs, already parsed and verified. Part of the launcher, which sets home and java.
#
# shellcheck shell=sh disable=SC2154

# archive_kind ROLE FLAG...: the role, or tls if the agent may use TLS. Each class of an archive needs memory, even if it is not used.
archive_kind() {
    case "$* $(env | grep '^\(ROLLCALL\|ETCD\)_')" in
        *https://* | *-cert* | *_CERT* | *-config-file* | *_CONFIG_FILE*) echo tls ;;
        auto*) echo voter ;;
        *) echo "$1" ;;
    esac
}

# JDK 25 and later can also keep linked classes and the profiles of methods, in an AOT cache. It is the archive of the kind aot.
has_aot_cache() {
    grep -qs '^JAVA_VERSION="\(2[5-9]\|[3-9][0-9]\)' "${java%/bin/java}/release"
}

# archive_of KIND: an archive is valid for one JDK, one build and one directory. The container image has one for all kinds.
archive_of() {
    image=$home/rollcall-$(cksum 2>/dev/null <"${java%/bin/java}/release" | cut -d ' ' -f 1).jsa
    if [ -e "$image" ]; then echo "$image"; else echo "$home/rollcall-$1-$(echo "$image" | cksum | cut -d ' ' -f 1).jsa"; fi
}

is_current() {
    [ -e "$1" ] && [ -z "$(find "$home/rollcall.jar" "$home/lib/" -newer "$1")" ]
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

# can_start FLAG...: whether an archive can be written, and the flags are valid. Otherwise the agent reports the error at once.
can_start() {
    [ -w "$home" ] || return
    # shellcheck disable=SC2046 # one word for each variable
    for word in "$@" $(env | grep '^\(ROLLCALL\|ETCD\)_'); do
        [ ! -p "${word#*=}" ] || return 0 # only the agent may read a pipe
    done
    JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m \
        -Drollcall.checkOnly=true -jar "$home/rollcall.jar" "$@" </dev/null >/dev/null 2>&1
    [ $? = 3 ] # Main.VALID
}

# create_archive KIND: starts an agent, which exits as soon as it is ready, and archives the classes that it has loaded.
create_archive() {
    find "$home" -maxdepth 1 -name 'archive.??????' -mmin +10 -exec rm -rf {} + 2>/dev/null || true # of a killed launcher
    # If the directory is read-only, agents start without an archive, only slower.
    scratch=$(mktemp -d "$home/archive.XXXXXX" 2>/dev/null) || return 0
    trap '{ kill -KILL ${!:-}; wait; } 2>/dev/null || true; remove_scratch; exit 143' HUP INT TERM
    echo "rollcall: preparing for faster starts ($1), once; this takes up to a minute" >&2 || true
    dump_archive "$1" || rm -f "$scratch/classes.jsa"
    touch "$scratch/classes.jsa" # after a failure, an empty file prevents an attempt at each start
    sync "$scratch/classes.jsa"  # the JVM does not verify an archive, so it must not be incomplete after a power failure
    rm -f "$home/rollcall-$1"-*.jsa
    mv "$scratch/classes.jsa" "$(archive_of "$1")"
    remove_scratch
    trap - HUP INT TERM
}

dump_archive() {
    if [ "$1" = aot ]; then
        run_java -XX:TieredStopAtLevel=4 -XX:AOTMode=record "-XX:AOTConfiguration=$scratch/profiles" \
            dev.rollcall.agent.AppCdsTraining aot "$scratch/aot" || return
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
    run_java "-XX:DumpLoadedClassList=$scratch/$1.list" dev.rollcall.agent.AppCdsTraining "$1" "$scratch/$1"
}

# Runs in the background, because the shell handles no signal during a foreground command.
run_java() {
    JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' _JAVA_OPTIONS='' "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xms16m -Xmx64m \
        -cp "$home/rollcall.jar" "$@" >"$scratch/log" 2>&1 &
    wait $!
}

# The training of a client has a child process, which exits a moment later and may still write files.
remove_scratch() {
    rm -rf "$scratch" 2>/dev/null || { sleep 1 && rm -rf "$scratch"; }
}
