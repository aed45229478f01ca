// SPDX-License-Identifier: Apache-2.0
/// The values that describe a read or an offset lookup, and its outcome.
@NullMarked
package dev.weir.replica.core.fetch;

import org.jspecify.annotations.NullMarked;
