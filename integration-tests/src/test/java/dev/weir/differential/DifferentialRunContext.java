// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import org.apache.kafka.common.protocol.ApiKeys;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/// The settings that all sequences of a run share.
///
/// @param versions the versions of each API that both brokers advertise, in ascending order
/// @param startMs the wall-clock time at the start, which also makes the names of this run unique
/// @param isTraced whether every request and response is printed
record DifferentialRunContext(
        InetSocketAddress kafka,
        InetSocketAddress weir,
        Map<ApiKeys, List<Integer>> versions,
        long startMs,
        boolean isTraced,
        DifferentialReport report) {

    /// Returns the prefix of all topic and group names of this run.
    String prefix() {
        return "d" + Long.toString(startMs / 1000 % 1_000_000, Character.MAX_RADIX) + "-";
    }
}
