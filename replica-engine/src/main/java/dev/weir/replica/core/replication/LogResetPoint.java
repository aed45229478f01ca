// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.replication;

import java.nio.ByteBuffer;

/// The log start offset, leader epoch history and producer state that a leader sends to a follower
/// whose log does not overlap its own. The follower discards its log and restarts from this state.
///
/// @param logStart the leader's log start offset
/// @param epochHistory the encoded history of exactly those leader epochs that start below
///   `logStart`
/// @param producerStates the encoded producer state as of `logStart`
public record LogResetPoint(long logStart, ByteBuffer epochHistory, ByteBuffer producerStates) {}
