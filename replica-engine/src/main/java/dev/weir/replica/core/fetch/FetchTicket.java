// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.fetch;

/// An opaque handle that identifies a delayed fetch request in the replica state machine. Compared
/// by identity, like `ProduceTicket`.
public interface FetchTicket {}
