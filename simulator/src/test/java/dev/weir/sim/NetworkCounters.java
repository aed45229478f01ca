// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// Counts the faults that a [SimNetwork] has injected.
abstract class NetworkCounters extends SimulationCounters {

    long dropped;
    long late;
    long duplicatedMessages;
}
