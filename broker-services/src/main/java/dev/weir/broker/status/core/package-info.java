// SPDX-License-Identifier: Apache-2.0
/// What follows from the nodes' reports. Pure: no clock, no thread, no I/O.
@NullMarked
package dev.weir.broker.status.core;

import org.jspecify.annotations.NullMarked;
