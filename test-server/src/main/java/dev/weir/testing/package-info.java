// SPDX-License-Identifier: Apache-2.0

/// A disposable Weir node for the tests of applications. Start with [WeirTestServer], or with
/// [WeirExtension] in JUnit.
@NullMarked
package dev.weir.testing;

import org.jspecify.annotations.NullMarked;
