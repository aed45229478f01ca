// SPDX-License-Identifier: Apache-2.0
/// Copies the records that a share group gives up to its dead-letter topic, and sends them back.
@NullMarked
package dev.weir.broker.service.share.deadletter;

import org.jspecify.annotations.NullMarked;
