package dev.rollcall.agent.server.config.flags;

/** Formats the flag table for {@code docs/reference/flags.md}. */
final class FlagsPage {
    private FlagsPage() {}

    /** The flags as a Markdown page. */
    static String markdown() {
        StringBuilder page = new StringBuilder(16_384);
        page.append("""
                # Flags of an agent

                A flag, a variable or a key of a file applies, or the agent exits with 2 before it opens its data. The message names
                the step to take. Other errors, such as a port in use, have the exit code 1.

                `-name x`, `--name x` and `--name=x` are equivalent. A flag overrides its variable `ROLLCALL_<NAME>`, which
                overrides `ETCD_<NAME>`; the latter is only read for flags that etcd has. Durations need a unit: `500ms`, `10s`,
                `1h30m`. Empty variables are ignored. An empty flag, such as `--log-level=`, means the default if etcd accepts it.

                | Input | Result |
                |---|---|
                | a boolean flag without a value | true |
                | `true`, `yes`, `on`, `1`, `t`, `y` and their opposites, in any case | booleans |
                | a repeated flag that takes a list (`,..`) | all values count; a later address replaces an earlier one that it overlaps |
                | a repeated number, name or boolean | the last value overrides the others |
                | a repeated file, `--service`, `--initial-cluster` or `--initial-advertise-peer-urls` with different values | an error |
                | a flag that cannot take effect, such as a certificate without an https URL, or a voter's flag with `--join` | an error, unless it has its default value |
                | a variable whose value is in quotes or has a comment; an empty configuration or services file | an error |
                | a carriage return at the end of a value, as in an env file from Windows | it is removed |

                Other flags of etcd are [accepted if they change no result](etcd.md#flags).

                This page is generated from the source code of the agent.
                """);
        for (Flag.Section section : Flag.Section.values()) {
            page.append("\n## ").append(section.title()).append("\n\n");
            page.append("| Flag | Variable | Default | Meaning |\n|---|---|---|---|\n");
            for (Flag flag : Flag.values()) {
                if (flag.section() == section) {
                    page.append("| `--")
                            .append(flag.flag())
                            .append(' ')
                            .append(cell(flag.placeholder()))
                            .append("` | `ROLLCALL_")
                            .append(flag.environment())
                            .append(flag.etcd() ? "`, `ETCD_" + flag.environment() : "")
                            .append("` | ")
                            .append(flag.defaultText().isEmpty() ? "" : "`" + cell(flag.defaultText()) + "`")
                            .append(" | ")
                            .append(cell(flag.meaning()))
                            .append(FlagHelp.repeatedNote(flag))
                            .append(" |\n");
                }
            }
        }
        page.append("""

                ## Variables

                Agents and commands exit with 2 for an unknown variable that begins with `ROLLCALL_`. They also do so for a name that
                resembles a variable that is not set, such as `ETCD_DATADIR`, `ETCDCTL_ENDPOINT` or `rollcall_join`. These are known:

                | Source | Variables |
                |---|---|
                | the agent, the [commands](commands.md), the [launcher](runtimes.md) and the [Spring starter](spring.md) | those of their pages |
                | a Kubernetes Service or a Docker link | `*_SERVICE_HOST`, `*_SERVICE_PORT`, `*_SERVICE_PORT_*`, `*_PORT=tcp://..`, `*_PORT_2379_TCP*`, `*_NAME=/web/rollcall`, `*_ENV_*` |
                | your own image or package | `ROLLCALL_VERSION`, `ROLLCALL_HOME` |

                The variables of service flags are `ROLLCALL_APP_*`, because Kubernetes sets `ROLLCALL_SERVICE_PORT`.

                In `ROLLCALL_APP_CHECK`, a comma in the path or query of an HTTP URL belongs to the URL, unless a space or another
                check follows it: `http://127.0.0.1:8080/health?include=db,cache` is one check.

                A command in `exec:` is split into words with the quotes and backslashes of a shell, but runs without one. A pipe or a
                variable is an error unless it is in single quotes, as in `exec:sh -c 'COMMAND'`.

                ## Files

                Text files can be UTF-8 or UTF-16, with a byte order mark and with any line ends. YAML files can use aliases and `<<`, or
                be JSON. A repeated key, a second document and an incomplete PEM block are errors. The limits are 1 MiB (PEM
                files of TLS: 16 MiB), and 200,000 values in YAML after its aliases are resolved.

                | What changes while the agent runs | When it takes effect |
                |---|---|
                | certificates, keys, CA files, revocation lists, password files, keys of `--auth-token` | after a second; while a file is missing or invalid, its last content stays in use |
                | `/etc/hosts`, `/etc/resolv.conf`, DNS records | for new connections, after 5 s at most |
                | services files | at a [reload](registration.md#reload) |
                | configuration file | at the next start; the agent logs a warning |
                | host name, the system's CA certificates, limits of memory and open files | at the next start |

                To change a password without an outage, write it to the password files first, and then change the user. While the store
                refuses the new password, a running agent logs in with the previous one.

                ## Configuration file

                `--config-file` reads a file in the format of etcd's `etcd.conf.yml`: the flag names above are the keys, and TLS flags
                are in the sections `client-transport-security` and `peer-transport-security`. As in etcd, durations can be
                integers in nanoseconds: `grpc-keepalive-interval: 7200000000000`. A key without a value is not set. Unknown keys are
                errors.

                Unlike in etcd, flags and variables apply beside the file. It is an error if one of them contradicts a key. Only `name`
                and `data-dir` override their variables, which units and images set.

                ## Log files

                Log files are appended to, and opened again after they were renamed or deleted: rotate them with logrotate.
                A blocked output delays neither the agent nor the other outputs; its lines are
                dropped and counted. Control characters in a line are written as escapes such as `\\u001b`.

                ## Services file

                [Registration and drains](registration.md#the-services-file) describes its format.
                """);
        return page.toString();
    }

    private static String cell(String text) {
        return text.replace("|", "\\|");
    }
}
