// SPDX-License-Identifier: Apache-2.0
/// Parses the filter of a record search and tests records against it. This package performs no I/O
/// and must not depend on the fetch service.
@NullMarked
package dev.weir.broker.service.fetch.filter;

import org.jspecify.annotations.NullMarked;
