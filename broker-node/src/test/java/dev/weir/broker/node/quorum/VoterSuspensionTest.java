// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.diskspace.DiskShortage;
import dev.weir.diskspace.DiskSpace;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.ArrayList;

/// Tests how a voter of the metadata quorum reacts when its Raft server fails on a full disk.
/// Depending on the error, the node either halts, or keeps running as a non-voting observer.
class VoterSuspensionTest {

    @Test
    void haltsOnlyForAnIoErrorOfAFlushOnceTheMemberHasRunOutOfSpace() {
        var halts = new ArrayList<String>();
        var suspension = new VoterSuspension(Path.of("metadata"));
        var halt = suspension.intercept((reason, _) -> halts.add(reason), () -> {});

        halt.halt("full", thrownByFlush(DiskShortage.error()));
        halt.halt("still full", thrownByFlush(DiskShortage.error()));
        halt.halt("consequence", new IllegalStateException("the log has failed"));
        halt.halt("closed", thrownByFlush(new ClosedChannelException()));
        halt.halt("flush", thrownByFlush(new IOException("Input/output error")));

        assertThat(suspension.takeRequest()).isTrue();
        assertThat(halts).containsExactly("flush");
    }

    @Test
    void remedyNamesWhatTheDiskLacks() {
        var suspension = new VoterSuspension(Path.of("metadata"));
        long plenty = 1L << 30;

        assertThat(suspension.remedy(new DiskSpace(plenty, 0, plenty, plenty)))
                .contains("at least 2 MiB on the disk at metadata");
        assertThat(suspension.remedy(new DiskSpace(plenty, plenty, plenty, 1)))
                .contains("at least 3 inodes on");
        assertThat(suspension.remedy(new DiskSpace(plenty, plenty, plenty, plenty)))
                .contains("quota");
    }

    private static IOException thrownByFlush(IOException error) {
        error.setStackTrace(
                new StackTraceElement[] {
                    new StackTraceElement(
                            null, "java.base", null, "sun.nio.ch.FileChannelImpl", "force", null, 1)
                });
        return error;
    }
}
