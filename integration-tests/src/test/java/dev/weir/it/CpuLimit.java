// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.util.Collection;
import java.util.stream.Collectors;

/// Imitates a container's CPU limit by letting the node processes run for only 25 ms of every 100
/// ms. It pauses and resumes them with signals, because cgroups are not available on every machine.
final class CpuLimit implements AutoCloseable {
    private final String pids;
    private final Process limiter;

    CpuLimit(Collection<ClusterNodeProcess> nodes) {
        pids = nodes.stream().map(node -> "" + node.pid()).collect(Collectors.joining(" "));
        var script =
                "while kill -0 %d; do kill -STOP %s; sleep 0.075; kill -CONT %s; sleep 0.025; done"
                        .formatted(ProcessHandle.current().pid(), pids, pids);
        limiter = CliRunner.start(new ProcessBuilder("sh", "-c", script));
    }

    @Override
    public void close() {
        limiter.destroyForcibly().onExit().join();
        ShellCommand.run("sh", "-c", "kill -CONT " + pids);
    }
}
