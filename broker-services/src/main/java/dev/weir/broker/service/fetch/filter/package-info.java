// SPDX-License-Identifier: Apache-2.0
/// Compiles the filters of searches, reads and consumer groups, and tests records against them. The
/// entry point is `RecordMatcher`. This package performs no I/O and must not depend on the fetch
/// service.
@NullMarked
package dev.weir.broker.service.fetch.filter;

import org.jspecify.annotations.NullMarked;
