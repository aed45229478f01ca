// SPDX-License-Identifier: Apache-2.0
/// The error handling shared by the metadata module: the sealed `MetadataException` hierarchy that
/// all subpackages throw, and the `HaltCallback` for fatal errors.
///
/// This package holds no state and depends on no other package of the module.
@NullMarked
package dev.weir.metadata;

import org.jspecify.annotations.NullMarked;
