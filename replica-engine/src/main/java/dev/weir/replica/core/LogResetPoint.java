// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.nio.ByteBuffer;

/// The state from which a follower restarts its log when it does not overlap the leader's log.
///
/// @param logStart the leader's log start offset
/// @param epochHistory the encoded history of exactly those leader epochs that start below
///   `logStart`
/// @param producerStates the encoded producer state as of `logStart`
public record LogResetPoint(long logStart, ByteBuffer epochHistory, ByteBuffer producerStates) {}
