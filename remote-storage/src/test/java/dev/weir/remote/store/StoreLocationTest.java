// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;

class StoreLocationTest {

    @ParameterizedTest
    @CsvSource({
        "s3://bucket,s3://bucket",
        "s3://bucket/,s3://bucket",
        "s3://a_b.c/d/e/,s3://a_b.c/d/e",
        "file:/a/../b%20c/,file:///b%20c",
        "file:///a@b,file:///a@b"
    })
    void normalizesUrls(String url, String normalized) {
        var location = StoreLocation.parse(url, "https://host:9000/", "auto", S3Options.DEFAULT);
        assertThat(location.url()).isEqualTo(normalized);
        assertThat(location.resolve("x/y"))
                .isEqualTo(
                        StoreLocation.parse(
                                normalized + "/x/y",
                                "https://host:9000",
                                "auto",
                                S3Options.DEFAULT));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3://key:hunter2@bucket",
                "s3://key:a/hunter2@bucket",
                "s3://bucket?k=hunter2",
                "s3://bucket/ hunter2",
                "s3://bucket/../hunter2",
                "s3://bucket//hunter2",
                "s3:///hunter2",
                "file:hunter2",
                "file://hunter2/a",
                "https://key:hunter2@host",
                "https://host/hunter2",
                "/hunter2"
            })
    void rejectsInvalidValuesWithoutQuotingThem(String value) {
        for (var values :
                List.of(
                        List.of(value, "", ""),
                        List.of("s3://bucket", value, ""),
                        List.of("s3://bucket", "", value))) {
            assertThatThrownBy(
                            () ->
                                    StoreLocation.parse(
                                            values.get(0),
                                            values.get(1),
                                            values.get(2),
                                            S3Options.DEFAULT))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageNotContaining("hunter2")
                    .hasNoCause();
        }
    }
}
