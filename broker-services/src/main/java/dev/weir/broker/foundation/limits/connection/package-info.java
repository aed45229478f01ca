// SPDX-License-Identifier: Apache-2.0

/// The admission of connections: the limits of a listener before and after a login, for all of its
/// protocols.
@NullMarked
package dev.weir.broker.foundation.limits.connection;

import org.jspecify.annotations.NullMarked;
