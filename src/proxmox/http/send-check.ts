/**
 * Lets a job veto its own write at the last moment.
 *
 * A process can freeze between deciding to send and sending, and another one may own the job by then. The check travels
 * in `AsyncLocalStorage`, so that it reaches the transport without being a parameter of every call.
 */
import { AsyncLocalStorage } from 'node:async_hooks'

const checks = new AsyncLocalStorage<() => void>()

/**
 * Runs `work`. Whenever it sends a write to Proxmox, `check` is called with the connection ready, right before the first byte.
 * If it throws, nothing is sent and the call rejects with that error.
 */
export const withSendCheck = <T>(check: () => void, work: () => Promise<T>): Promise<T> => checks.run(check, work)

/** The check for what is being done now, if there is one. */
export const currentSendCheck = (): (() => void) | undefined => checks.getStore()
