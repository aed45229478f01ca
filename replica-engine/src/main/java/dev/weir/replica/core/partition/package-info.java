// SPDX-License-Identifier: Apache-2.0
/// The assignment, settings and role of a replica: what the metadata tells its state machine.
@NullMarked
package dev.weir.replica.core.partition;

import org.jspecify.annotations.NullMarked;
