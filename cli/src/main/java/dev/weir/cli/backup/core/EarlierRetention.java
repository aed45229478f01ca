// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

/// The retention that a topic had before it was shortened. The cluster may remove the records only
/// after the run that has seen the change, so later runs need it too.
///
/// @param untilMs the time from which the shorter retention counts as intended, in milliseconds
///   since the Unix epoch
public record EarlierRetention(Retention limits, long untilMs) {}
