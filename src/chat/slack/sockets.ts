/**
 * Keeps one Socket Mode connection to Slack open. Slack ends each connection after some hours, so a normal end is
 * followed by a new connection at once. Only a failed attempt waits, from 0.5 s doubling up to 30 s.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Logger, SocketModeReceiver } from '@slack/bolt'
import type { Log } from '../../core/log.ts'
import type { Secret } from '../../core/secret.ts'
import { callTimeoutMs, sdkOptions } from './clients.ts'

const firstRetryDelayMs = 500
const maxRetryDelayMs = 30_000
const closeTimeoutMs = 1000
/** The SDK would wait five minutes for the handshake, and for ever for the greeting that follows it. */
const greetingTimeoutMs = 5000

interface SocketOptions {
  appToken: Secret
  apiUrl: string | undefined
  logger: Logger
  log: Log
}

export interface Socket {
  receiver: SocketModeReceiver
  /** Connects, and connects again whenever the connection ends. Resolves after the first try. */
  keepConnected(): Promise<void>
  isConnected(): boolean
  close(): Promise<void>
}

/**
 * A socket that is reconnected here and not by Slack's SDK: that leaves 5 s without a socket at each refresh, and if Slack
 * refuses the new one, an unhandled rejection (socket-mode 3.1.0, SocketModeClient.delayReconnectAttempt).
 */
export function openSocket({ appToken, apiUrl, logger, log }: SocketOptions): Socket {
  const receiver = new SocketModeReceiver({
    appToken: appToken.reveal(),
    logger,
    autoReconnectEnabled: false,
    installerOptions: { clientOptions: sdkOptions(apiUrl, callTimeoutMs) },
  })
  const { client } = receiver
  const closeController = new AbortController()

  async function connect(timeoutMs: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined
    const startTimer = (): void => {
      timer = setTimeout(dropSocket, timeoutMs)
    }

    client.once('connecting', startTimer)
    try {
      await client.start()
    } finally {
      client.off('connecting', startTimer)
      clearTimeout(timer)
    }
  }

  /** The first call asks Slack to close the socket, and the second ends the wait of 30 s for its answer. */
  function dropSocket(): void {
    client.websocket?.disconnect()
    client.websocket?.disconnect()
  }

  async function connectUntilClosed(onFirstTry: () => void): Promise<void> {
    let waitMs = firstRetryDelayMs
    while (!closeController.signal.aborted) {
      const disconnected = new Promise<void>((resolve) => client.once('disconnected', () => resolve()))
      try {
        // Each failure adds time, so that a slow network still gets its socket.
        await connect(greetingTimeoutMs + waitMs)
        onFirstTry()
        waitMs = firstRetryDelayMs
        await disconnected
      } catch (error) {
        onFirstTry()
        if (closeController.signal.aborted) return
        log.warn({ error: (error as Error)?.message, againInMs: waitMs }, 'no socket to Slack')
        await pause(waitMs, undefined, { signal: closeController.signal }).catch(() => {})
        waitMs = Math.min(waitMs * 2, maxRetryDelayMs)
      }
    }
  }

  return {
    receiver,
    isConnected: () => client.websocket?.isActive() === true,
    keepConnected: () => new Promise((resolve) => void connectUntilClosed(resolve)),
    async close() {
      closeController.abort()
      if (client.websocket) await Promise.race([client.disconnect().catch(() => {}), pause(closeTimeoutMs)])
    },
  }
}
