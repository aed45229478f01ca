// SPDX-License-Identifier: Apache-2.0

/// Measures the free bytes and inodes of a file system, and keeps some of both for the writes that
/// a node needs on a full disk (ADR 0047). The data directories and the metadata directory share
/// this package, which depends only on the JDK.
@NullMarked
package dev.weir.diskspace;

import org.jspecify.annotations.NullMarked;
