// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.util.Optional;

/// The behavior of [S3ObjectStore] with each real server.
abstract class S3ServerContractTest extends ObjectStoreContractTest {

    abstract S3Server server();

    @Override
    ObjectStore newStore() {
        return server().newLocation().open();
    }

    @Test
    void doesNotTakeAMissingBucketForAMissingObject() {
        try (var missing =
                StoreLocation.parse("s3://missing", server().endpoint(), "", S3Options.DEFAULT)
                        .open()) {
            assertThatThrownBy(() -> missing.get("a", 1))
                    .isInstanceOf(ObjectStoreException.Unavailable.class)
                    .hasMessageContaining("Create the bucket");
            assertThatThrownBy(() -> missing.list("a/", Optional.empty()))
                    .isInstanceOf(ObjectStoreException.Unavailable.class);
        }
    }

    @Test
    void reportsAWrongSecretKeyWithoutQuotingIt() {
        System.setProperty("aws.secretAccessKey", "wrong-secret");
        try {
            assertThatThrownBy(() -> StoreProbe.run(store))
                    .isInstanceOf(ObjectStoreException.AccessDenied.class)
                    .hasMessageContaining("credentials")
                    .hasMessageNotContainingAny("wrong-secret", S3Server.ACCESS_KEY)
                    .hasNoCause();
        } finally {
            S3Server.setCredentials();
        }
    }

    @Test
    void worksWithoutCrcTrailersAndBulkDeletion() {
        try (var proxy = new S3FaultProxy(server());
                var limited = proxy.route(server().newLocation()).open()) {
            proxy.rejectCrcTrailersAndBulkDeletion();
            limited.put("a", bytes(1_100_000));
            assertThat(proxy.requests().getFirst().headers()).containsKey("content-md5");
            limited.copy(limited, "a", "b");
            assertThat(proxy.requestCount(StoreOperation.GET)).as("the server copies").isZero();
            StoreProbe.run(limited);
            limited.forEach("", object -> limited.delete(object.key()));
            assertThat(limited.list("", Optional.empty()).objects()).isEmpty();
        }
    }
}
