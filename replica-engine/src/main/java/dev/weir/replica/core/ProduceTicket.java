// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// An opaque handle that identifies a produce request in the replica state machine. The caller's
/// implementation holds the batch and the listener; the state machine only passes it back in
/// effects. Compared by identity.
public interface ProduceTicket {}
