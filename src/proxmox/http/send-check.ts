/**
 * Lets a job cancel its own write to Proxmox at the last moment.
 *
 * A process can freeze between deciding to send a request and actually sending it, and by then another process may have
 * taken over the job. The check is passed through `AsyncLocalStorage`, so that it reaches the HTTP transport without
 * being a parameter of every call.
 */
import { AsyncLocalStorage } from 'node:async_hooks'

const checks = new AsyncLocalStorage<() => void>()

/**
 * Runs `work`, and calls `check` before each write that it sends to Proxmox, once the connection is ready and right
 * before the first byte. If `check` throws, nothing is sent and the call rejects with that error.
 */
export const withSendCheck = <T>(check: () => void, work: () => Promise<T>): Promise<T> => checks.run(check, work)

/** Returns the check of the enclosing `withSendCheck`, if there is one. */
export const currentSendCheck = (): (() => void) | undefined => checks.getStore()
