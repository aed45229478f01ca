// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/// Runs the installation commands of `docs/guides/deploy.md` verbatim, as the users that the page
/// specifies.
///
/// The commands run in separate mount and network namespaces. Changes to `/etc`, `/usr/local` and
/// `/var` go to an in-memory overlay, the loopback interface has the page's first address, and
/// transparent huge pages appear to be disabled.
@Tag("artifacts")
class InstallationIT {

    private static final Path PAGE = Path.of("../docs/guides/deploy.md");
    private static final Path DIST = Path.of("../packaging/target/dist").toAbsolutePath();

    private static final String ISOLATED_HOST_SETUP =
            """
            set -eu
            mount --make-rprivate /
            mount -t tmpfs none "$1"
            mkdir "$1/root"
            export HOME="$1/root"
            for directory in /etc /usr/local /var; do
                mkdir -p "$1$directory/upper" "$1$directory/work"
                mount -t overlay none "$directory" \\
                    -o "lowerdir=$directory,upperdir=$1$directory/upper,workdir=$1$directory/work"
            done
            echo 'always madvise [never]' >"$1/never"
            mount --bind "$1/never" /sys/kernel/mm/transparent_hugepage/enabled
            rm -rf /usr/local/lib/weir /var/lib/weir
            if id weir >/dev/null 2>&1; then userdel weir; fi
            ip link set lo up
            ip addr add 10.0.0.1/32 dev lo
            """;

    /// Configures and formats a single voter without TLS, as `weir format --help` describes.
    private static final String MANUAL_SETUP =
            """
            cat >/etc/weir/weir.properties <<'END'
            node.id=1
            data.dir=/var/lib/weir
            listen.address=10.0.0.1:9400
            quorum.listen.address=10.0.0.1:9401
            internal.listen.address=10.0.0.1:9402
            insecure.listeners=client,internal,quorum
            END
            cd /
            runuser -u weir -- weir format --config /etc/weir/weir.properties --new-cluster >"$1/format"
            sed -n 's/^voter /quorum.voters=/p' "$1/format" >>/etc/weir/weir.properties
            """;

    /// Starts and stops the installed unit as systemd would.
    private static final String SERVICE =
            """
            unit=/etc/systemd/system/weir.service
            setting() { sed -n "s/^$1=//p" "$unit"; }
            install -d -o weir -g weir "/var/cache/$(setting CacheDirectory)"
            mkfifo "$1/ready"
            runuser -u "$(setting User)" -- env $(setting Environment) $(setting ExecStart) >"$1/ready" 2>"$1/log" &
            read -r ready <"$1/ready" || { cat "$1/log"; exit 1; }
            echo "$ready"
            kill "$(echo "$ready" | sed 's/.*"pid":\\([0-9]*\\).*/\\1/')"
            wait $!
            echo "in the data directory: $(ls -A /var/lib/weir | tr '\\n' ' ')"
            echo "unpacked: $(find /usr/local/lib /var "$HOME" -path '*/runtime/bin/java' | wc -l)"
            """;

    @TempDir Path directory;

    @Test
    void documentedInstallationStartsSecureNode() throws IOException {
        var page = Files.readString(PAGE);
        // A single voter becomes ready without the other hosts.
        install(
                page,
                "cd \"$1\"\n"
                        + codeBlockAfter(page, "### Step 1: Create")
                                .replace(",10.0.0.2,10.0.0.3", "")
                        + "cd prod\n"
                        + codeBlockAfter(page, "### Step 4: Install")
                        + "cd /\n");
    }

    @Test
    void nodeThatTheServiceUserHasFormattedStarts() throws IOException {
        install(Files.readString(PAGE), MANUAL_SETUP);
    }

    /// Installs the binary, runs `setUp`, and checks that the service starts and unpacks only once.
    private void install(String page, String setUp) {
        var script =
                ISOLATED_HOST_SETUP
                        + "cd "
                        + DIST
                        + "\n"
                        + codeBlockAfter(page, "### Step 3: Install")
                        + setUp
                        + SERVICE;

        var output =
                ShellCommand.run(
                        "unshare",
                        "--mount",
                        "--net",
                        "sh",
                        "-c",
                        script,
                        "sh",
                        directory.toString());

        assertThat(output)
                .contains("\"ready\":true", "unpacked: 1")
                .doesNotContain(".cache", "warning");
    }

    /// Returns the first code block after `heading`.
    private static String codeBlockAfter(String page, String heading) {
        var matcher =
                Pattern.compile("(?s)" + Pattern.quote(heading) + ".*?```sh no-run\n(.*?)```")
                        .matcher(page);
        assertThat(matcher.find()).as(heading).isTrue();
        return matcher.group(1);
    }
}
