// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

class InMemoryObjectStoreTest extends ObjectStoreContractTest {
    @Override
    ObjectStore newStore() {
        return new InMemoryObjectStore();
    }
}
