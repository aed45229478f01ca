// SPDX-License-Identifier: Apache-2.0
/// Integration tests that run Weir as real processes. They start the binary as a user does, and
/// check its output, its exit code and the files that it leaves.
@NullMarked
package dev.weir.it;

import org.jspecify.annotations.NullMarked;
