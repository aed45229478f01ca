// SPDX-License-Identifier: Apache-2.0

/// The certificates of a node: loading, validation, reloading and expiry.
@NullMarked
package dev.weir.broker.tls;

import org.jspecify.annotations.NullMarked;
