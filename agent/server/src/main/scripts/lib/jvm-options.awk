# Chooses the JVM options of an agent, a sync or a command. They never contradict the user's: with two collectors, or a heap below its initial
# size, a JVM does not start. Sizes are in MiB.
#
#   input      /proc/meminfo, /proc/self/cgroup, and what a JVM with the user's options prints for -XX:+PrintFlagsFinal
#   variables  role: voter, client, auto, sync or command; release: the file of that name in the JDK;
#              cgroups: where control groups are mounted; archived: yes if there is a current AppCDS archive
#   output     the memory that the process may use, and the options; for a command only options, if it has little room

function min(a, b) { return a < b ? a : b }
function max(a, b) { return a > b ? a : b }
function size(mib) { return int(mib * 1024) "k" }
function limit(directory, name,    file, bytes, line, field, used) {
    file = directory "/" name
    if ((getline bytes <file) <= 0 || bytes !~ /^[0-9]+$/) return
    mib = min(mib, int(bytes / 1048576))
    if (role != "command" || bytes / 1048576 > 1024) return
    file = directory "/memory.stat"
    while ((getline line <file) > 0) {
        split(line, field, " ")
        if (field[1] == "anon" || field[1] == "total_rss") used += field[2]
        # The code and the archive of a JVM have to stay in memory. Other mapped files can give way.
        if (field[1] == "file_mapped" || field[1] == "total_mapped_file") used += min(field[2] + 0, 48 * 1048576)
    }
    if (used > 16 * 1048576) room = min(room, int((bytes - used) / 1048576)) # otherwise the command is alone
}
function fit_command() {
    if (room < 56) {
        print "rollcall: a command needs 56 MiB of memory, but the other processes of this container leave " max(room, 0) " of its " mib \
            " MiB: run it in another container with --endpoints, or raise the limit" | "cat >&2"
        exit 1
    }
    if (room < 1024) printf "-Xms4m -Xmx%s %s", size((room - 36) * 3 / 4), (room < 96 ? "-Xint" : "-XX:TieredStopAtLevel=1")
}
function can_trim(    line, v) {
    while ((getline line <release) > 0) if (sub(/^JAVA_VERSION="/, "", line)) split(line, v, /[^0-9]/)
    return v[1] >= 23 || (v[1] == 21 && v[3] >= 7) || (v[1] == 17 && v[3] >= 15)
}
function add(options,    list, i, flag) {
    for (i = split(options, list, " "); i > 0; i--) {
        flag = list[i]
        gsub(/^[-+]|=.*/, "", flag)
        if (!(flag in user)) printf " -XX:%s", list[i]
    }
}

# Without /proc, this much is assumed. More would change no option.
BEGIN { mib = room = 4400 }
# The memory of the machine, and the limits of control groups (version 1 or 2) and their parents
/^MemTotal:/ { mib = int($2 / 1024); is_linux = 1 }
/^[0-9]+:(([^:]*,)?memory(,[^:]*)?)?:/ {
    split($0, group, ":")
    sub(/^[^:]*:[^:]*:/, "")
    do {
        limit(cgroups $0, "memory.max")
        limit(cgroups "/memory" $0, "memory.limit_in_bytes")
        limit(cgroups "/" group[2] $0, "memory.limit_in_bytes") # controllers that are mounted together
    } while (sub(/\/[^\/]*$/, ""))
}
# Flags that the user has set
/[{](command line|environment|config file)/ {
    if (sub(/RAMFraction$/, "RAMPercentage", $2)) $4 = 100 / $4
    user[$2] = $1 ~ /size_t|uint64_t/ ? $4 / 1048576 : $4
    names = names $2 " "
}
END {
    if (role == "command") {
        fit_command()
        exit
    }
    if ("MaxRAM" in user) mib = min(mib, user["MaxRAM"])
    small = mib < 192
    voter = role == "voter" || (role == "auto" && mib >= 112)
    if (role == "auto" && !voter) print "rollcall: a voter needs 112 MiB of memory, but the limit is " mib " MiB: raise it, or use --role client" | "cat >&2"
    sync = role == "sync"
    least = sync ? 192 : voter ? 112 : 96
    if (mib < least && names !~ /MaxHeapSize|RAMPercentage/) {
        print "rollcall: a " (sync ? "sync" : voter ? "voter" : "client") " needs " least " MiB of memory, but its limit is " mib " MiB" | "cat >&2"
        exit 1
    }
    # The heap gets a share of what the fixed part leaves: the JVM itself, compiled code, classes and threads. The files of the JVM
    # and of its archive need 32 MiB of the rest. Without them, an agent stalls in page faults.
    fixed = sync ? 118 : voter ? 110 : 64
    # SQLite and direct buffers need the rest: with a larger heap, a load of large values exceeds a small memory limit.
    if (voter) heap = max(32, min((mib - fixed) * 5 / 8, min(mib / 2, 2048)))
    else if (sync) heap = max(32, min((mib - fixed) * 4 / 5, 2048))
    else heap = max(archived == "yes" ? 30 : 24, min((mib - fixed) / 2, max(80, min(mib / 8, 256))))
    if (mib < 250 && "MinRAMPercentage" in user) heap = mib * user["MinRAMPercentage"] / 100
    if ("MaxRAMPercentage" in user) heap = mib * user["MaxRAMPercentage"] / 100
    for (flag in user) if (flag ~ /(Heap|New)Size$/) heap = max(heap, user[flag] * (flag ~ /New/ ? 2 : 1))
    if ("MaxHeapSize" in user) heap = user["MaxHeapSize"]
    # SQLite page caches and tables of the collector need a fifth of the heap size. Direct buffers get the rest.
    direct = max(16, min(mib - fixed - heap * 1.2, min(heap, 2048)))

    printf "%d", mib
    add("MaxHeapSize=" size(heap) " MaxDirectMemorySize=" size(direct) " +ExitOnOutOfMemoryError -UsePerfData")
    if (names !~ /(Initial|Min)(Heap|RAM)|NewSize|NewRatio|OldSize/) {
        initial = size(min(heap, sync ? 48 : voter ? max(16, min(heap / 8, 32)) : 8))
        add("InitialHeapSize=" initial " MinHeapSize=" initial)
    }
    if (names !~ /Use[A-Za-z0-9]+GC /) {
        # The agent itself chooses how much of the heap stays free (HeapSize.java).
        # The parallel collector is no faster and never returns its young generation. G1 needs more CPU time and memory.
        if (heap <= mib) add("+UseSerialGC -ShrinkHeapInSteps")
        if (voter && names !~ /NewSize|NewRatio/) add("NewSize=5m MaxNewSize=" size(max(8, min(heap / 6, 144))))
        # A full endpoint table must fit into the old generation. Otherwise each collection is a full one.
        if (!voter && heap <= 80 && names !~ /NewSize|NewRatio/) add("MaxNewSize=" size(max(4, heap / 7)))
        # The young generation of an idle client agent is a tenth of its private memory.
        if (!voter && names !~ /NewSize|NewRatio/) add("NewRatio=6")
        # Garbage that a full collection leaves in place would enlarge a small heap.
        if (!voter) add("MarkSweepAlwaysCompactCount=1")
        # A load caches each log entry, event and value for about a second. Survivor spaces with room for them keep this
        # garbage out of the old generation. A small heap has no room to spare for them.
        if (voter && heap >= 64) add("SurvivorRatio=3 TargetSurvivorRatio=90 MaxTenuringThreshold=2")
    }
    # Each time its classes outgrow this size, the JVM runs a full collection. The first filtered query loads thousands of them.
    if (voter) add("MetaspaceSize=128m")
    # Lists that wait for slow clients, and caches of queries, are given up only when the heap is full.
    add("SoftRefLRUPolicyMSPerMB=60000")
    # Small agents have no room for C2, its profiles and its code, which take 20 MiB under a varied load.
    if (small && names !~ /Tiered/) add("TieredStopAtLevel=1")
    # The memory of C2 grows with the size of a compilation.
    if (small || sync) add("MaxNodeLimit=10000 NodeLimitFudgeFactor=500")
    if (small && names !~ /Code(Cache|Heap)/) add("ReservedCodeCacheSize=32m")
    # Most agents never get warm, so their code leaves the interpreter early. A client agent uses the expensive C2 only for hot
    # code. A voter does not delay it: a put would need a tenth to a fifth more CPU time. Lower thresholds would speed up the first
    # registrations of a client agent, but raise its private memory at rest.
    if (names !~ /Tier[0-4]|CompileThreshold/) {
        add("Tier3LoadFeedback=1000 Tier3CompileThreshold=4000")
        if (voter) {
            add("Tier3InvocationThreshold=250 Tier3MinInvocationThreshold=250")
        } else {
            add("Tier0InvokeNotifyFreqLog=6 Tier3InvocationThreshold=180")
            add("Tier4InvocationThreshold=15000 Tier4MinInvocationThreshold=2400 Tier4CompileThreshold=40000 TypeProfileLevel=0")
            # A start runs the JDK's methods a few hundred times, and their code would take 2 MiB. This is a single pattern,
            # because the JVM matches it for each queued method.
            printf " -XX:CompileCommand=quiet -XX:CompileCommand=CompileThresholdScaling,j*::*,8.0"
        }
    }
    # With less inlining, C2 needs half of the CPU time and less memory.
    add("FreqInlineSize=80 InlineSmallCode=800")
    # The table of interned strings grows when it is full; an agent has about 7,000.
    add("StringTableSize=8192")
    # The C library keeps what the compilers and SQLite have freed, unless it is trimmed.
    if (is_linux && can_trim()) add("TrimNativeHeapInterval=5000")
    # Compiler threads give way to those that serve requests. The JVM warns users other than root about the policy.
    add("ThreadPriorityPolicy=1 CompilerThreadPriority=5 -PrintWarnings")
}
