/**
 * Slack and Discord give an app 3 s to acknowledge an event and to open a dialog. Whether it manages that depends on the machine,
 * so test/bench/chat-limits.ts measures it. This limit only tells of an app that never answers.
 */
export const defaultAckTimeoutMs = 60_000
