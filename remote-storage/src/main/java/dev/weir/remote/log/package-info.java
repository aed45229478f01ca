// SPDX-License-Identifier: Apache-2.0

/// Applies the rules of `dev.weir.remote.core` to an object store. The classes block on the store,
/// but have no threads or clocks, so a simulator can run them deterministically.
@NullMarked
package dev.weir.remote.log;

import org.jspecify.annotations.NullMarked;
