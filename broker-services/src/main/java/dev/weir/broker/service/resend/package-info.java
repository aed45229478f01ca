// SPDX-License-Identifier: Apache-2.0

/// Copies the records that match a filter to another topic, for the console and the command line.
/// [RecordResender] does the work in bounded steps and returns a [ResendResult] for each. Uses only
/// the public fetch and produce APIs.
@NullMarked
package dev.weir.broker.service.resend;

import org.jspecify.annotations.NullMarked;
