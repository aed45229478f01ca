// SPDX-License-Identifier: Apache-2.0

/// The certificates of a node: loading, validation, reloading and expiry.
@NullMarked
package dev.weir.broker.foundation.security.tls;

import org.jspecify.annotations.NullMarked;
