// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

/// One line of a list of consumer groups.
///
/// @param memberCount how many there are, standing by included
/// @param isClassic whether the members share partitions out by themselves, as programs with
///   Kafka's classic group protocol do; else the cluster does
public record GroupListing(String groupId, GroupState state, int memberCount, boolean isClassic) {}
