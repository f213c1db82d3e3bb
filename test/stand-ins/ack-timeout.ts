/**
 * How long the fake Slack and Discord servers wait for an app to acknowledge an event or open a dialog.
 *
 * The real platforms allow 3 s, but meeting that depends on the machine, so test/bench/chat-limits.ts measures it
 * separately. This much longer limit only catches an app that never responds.
 */
export const defaultAckTimeoutMs = 60_000
