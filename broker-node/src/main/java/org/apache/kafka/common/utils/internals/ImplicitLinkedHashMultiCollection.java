// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.common.utils.internals;

import org.jspecify.annotations.Nullable;

import java.util.Iterator;
import java.util.List;

/// Weir's replacement for the class of the same name in `kafka-clients`. Kafka's generated message
/// classes extend it for lists whose entries can be looked up by key, such as topics by name.
/// Unlike its superclass, it allows several entries with the same key.
///
/// @param <E> the type of the entries
public class ImplicitLinkedHashMultiCollection<E extends ImplicitLinkedHashCollection.Element>
        extends ImplicitLinkedHashCollection<E> {

    /// Creates an empty collection.
    public ImplicitLinkedHashMultiCollection() {
        super(true);
    }

    /// Creates an empty collection. It ignores the expected size, which a client may have chosen.
    public ImplicitLinkedHashMultiCollection(int expectedNumElements) {
        super(true);
    }

    /// Creates a collection of the given entries, as if by [#mustAdd].
    public ImplicitLinkedHashMultiCollection(Iterator<E> entries) {
        super(true, entries);
    }

    /// Returns the entries that have the key of `key`, in the order in which they were added.
    public final List<E> findAll(@Nullable E key) {
        return matches(key);
    }
}
