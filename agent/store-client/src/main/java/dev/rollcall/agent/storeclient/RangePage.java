package dev.rollcall.agent.storeclient;

import dev.rollcall.storage.api.RangeResponse;

/**
 * Keys with their origin.
 *
 * @param storeId 0 if it is unknown. A restored store can have the same revision with other content
 */
public record RangePage(RangeResponse keys, long storeId) {}
