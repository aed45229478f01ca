// SPDX-License-Identifier: Apache-2.0
/// The replication logic of one partition replica, as a deterministic state machine: `(state,
/// event, now) -> effects`.
///
/// [dev.weir.replica.core.ReplicaStateMachine] owns the state. Its caller (an implementation of
/// [dev.weir.replica.Partition], or the simulator) passes it one `ReplicaEvent` at a time and
/// executes the `ReplicaEffect`s that it returns. The parts of the state machine are private to
/// this package, and the subpackages hold the values that it exchanges with its callers. None of
/// them may use I/O, clocks, threads, locks, random numbers, buffer contents or wire formats.
@NullMarked
package dev.weir.replica.core;

import org.jspecify.annotations.NullMarked;
