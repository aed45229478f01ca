// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

class InMemoryObjectStoreTest extends ObjectStoreContract {
    @Override
    ObjectStore newStore() {
        return new InMemoryObjectStore();
    }
}
