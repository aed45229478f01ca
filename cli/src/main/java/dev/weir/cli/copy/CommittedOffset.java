// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

/// The offset that a consumer group has committed for one partition.
///
/// @param offset the offset of the next record to consume
/// @param metadata the application's commit metadata; may be empty
public record CommittedOffset(long offset, String metadata) {}
