// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import dev.weir.testing.WeirTestServer;

import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistrar;

/// Runs a test server for as long as Spring keeps the application context.
@TestConfiguration(proxyBeanMethods = false)
class WeirTestConfiguration {

    @Bean
    WeirTestServer weir() {
        return WeirTestServer.builder().topic("orders", 3).topic("invoices", 3).start();
    }

    @Bean
    DynamicPropertyRegistrar weirProperties(WeirTestServer weir) {
        return registry -> registry.add("spring.kafka.bootstrap-servers", weir::bootstrapServers);
    }
}
