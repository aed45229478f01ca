// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

/// An object in a listing.
///
/// @param key the whole key, including the prefix that was listed
/// @param lastModifiedMs the time of the write on the store's clock, since the Unix epoch
public record StoredObject(String key, long sizeBytes, long lastModifiedMs) {}
