# Saves the caller's environment for the programs that Rollcall starts. Part of the launcher.
#
# A shell drops names such as app.profile, and the launcher overwrites others. So _env_1 to _env_N each hold one NAME=VALUE of
# the caller, and _env_count is N. It is empty if the copy would exceed the kernel's limits for a new process.
#
# shellcheck shell=sh

# Prints the commands that export these variables. Reads the environment from standard input, or takes that of awk.
export_commands() {
    awk -v source="$1" -v quote="'" '
        function save(entry) {
            if (index(entry, "=") < 2) return
            bytes += length(entry)
            if (++count > 8000 || bytes > 600000 || length(entry) > 131000) too_large = 1
            gsub(quote, quote "\"" quote "\"" quote, entry)
            saved[count] = entry
        }
        BEGIN {
            RS = "\0"
            if (source == "own") for (name in ENVIRON) save(name "=" ENVIRON[name])
            else if (RS == "") exit 1 # the strings of this awk end at a zero byte
            else while ((getline entry) > 0) save(entry)
            for (i = 1; i <= count && !too_large; i++) print "export _env_" i "=" quote saved[i] quote
            print "export _env_count=" (too_large ? "" : count + 0)
        }'
}

if [ -z "${_env_count+saved}" ]; then
    # This shell opens the file itself: the path with $$ is wrong if /proc belongs to another pid namespace.
    { [ -r /proc/self/environ ] && { _env_commands=$(export LC_ALL=C && export_commands input); } </proc/self/environ; } ||
        _env_commands=$(export_commands own) || true
    eval "$_env_commands"
fi
