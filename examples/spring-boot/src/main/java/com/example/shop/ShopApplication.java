// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import dev.weir.client.WeirClient;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/// A shop that writes an invoice for each order.
@SpringBootApplication
public class ShopApplication {

    public static void main(String[] args) {
        SpringApplication.run(ShopApplication.class, args);
    }

    /// Weir's own client uses the same address. Spring Kafka does not need this bean.
    @Bean
    WeirClient weirClient(@Value("${spring.kafka.bootstrap-servers}") String bootstrapServers) {
        return WeirClient.connect(bootstrapServers);
    }
}
