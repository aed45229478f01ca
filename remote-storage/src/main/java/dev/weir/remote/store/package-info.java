// SPDX-License-Identifier: Apache-2.0
/// Stores objects in an S3 bucket or a directory. [dev.weir.remote.store.StoreLocation] opens an
/// [dev.weir.remote.store.ObjectStore].
@NullMarked
package dev.weir.remote.store;

import org.jspecify.annotations.NullMarked;
