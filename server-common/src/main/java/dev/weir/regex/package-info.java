// SPDX-License-Identifier: Apache-2.0

/// Limits the cost of regular expressions from clients. [dev.weir.regex.BoundedRegex] compiles a
/// pattern only after a scan has shown that its cost is bounded. No I/O.
@NullMarked
package dev.weir.regex;

import org.jspecify.annotations.NullMarked;
