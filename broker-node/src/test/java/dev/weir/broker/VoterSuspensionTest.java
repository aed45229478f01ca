// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.diskspace.DiskShortage;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.util.ArrayList;

/// Tests which failures of a quorum member suspend a voter, and which halt it.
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

    private static IOException thrownByFlush(IOException error) {
        error.setStackTrace(
                new StackTraceElement[] {
                    new StackTraceElement(
                            null, "java.base", null, "sun.nio.ch.FileChannelImpl", "force", null, 1)
                });
        return error;
    }
}
