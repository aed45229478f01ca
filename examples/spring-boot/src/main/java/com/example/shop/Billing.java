// SPDX-License-Identifier: Apache-2.0
package com.example.shop;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

/// Bills orders. Spring commits each invoice and the offset of its order in one transaction.
@Component
class Billing {

    private final KafkaTemplate<String, String> kafka;

    Billing(KafkaTemplate<String, String> kafka) {
        this.kafka = kafka;
    }

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(ConsumerRecord<String, String> order) {
        kafka.send("invoices", order.key(), "invoice for " + order.value());
    }
}
