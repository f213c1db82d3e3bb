/**
 * Keeps a Socket Mode (WebSocket) connection to Slack open.
 *
 * Slack closes every connection after a few hours, so we reconnect immediately after a disconnect. We only wait after a
 * failed attempt, starting at 0.5 s and doubling up to 30 s.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Logger, SocketModeReceiver } from '@slack/bolt'
import type { Log } from '../../core/log.ts'
import type { Secret } from '../../core/secret.ts'
import { callTimeoutMs, sdkOptions } from './clients.ts'

const firstRetryDelayMs = 500
const maxRetryDelayMs = 30_000
const closeTimeoutMs = 1000
/**
 * Base timeout for the WebSocket handshake and the greeting that Slack sends after it. The SDK would wait five minutes
 * for the handshake, and forever for the greeting.
 */
const greetingTimeoutMs = 5000

interface SocketOptions {
  appToken: Secret
  apiUrl: string | undefined
  logger: Logger
  log: Log
}

export interface Socket {
  receiver: SocketModeReceiver
  /** Connects, and reconnects whenever the connection closes. Resolves after the first attempt, even if it failed. */
  keepConnected(): Promise<void>
  isConnected(): boolean
  close(): Promise<void>
}

/**
 * Creates the socket, which connects once `keepConnected` is called.
 *
 * We turn off the SDK's auto-reconnect, because it leaves a 5 s gap each time Slack refreshes the connection, and
 * causes an unhandled rejection if Slack rejects the new one (socket-mode 3.1.0,
 * `SocketModeClient.delayReconnectAttempt`).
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

  /** Connects, and drops the socket if Slack's greeting doesn't arrive within `timeoutMs` of opening it. */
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

  /** Force-closes the socket. The first call sends a close request, and the second skips the 30 s wait for a reply. */
  function dropSocket(): void {
    client.websocket?.disconnect()
    client.websocket?.disconnect()
  }

  async function connectUntilClosed(onAttemptFinished: () => void): Promise<void> {
    let waitMs = firstRetryDelayMs
    while (!closeController.signal.aborted) {
      const disconnected = new Promise<void>((resolve) => client.once('disconnected', () => resolve()))
      try {
        // The timeout grows with each failure, so that we can still connect over a slow network.
        await connect(greetingTimeoutMs + waitMs)
        onAttemptFinished()
        waitMs = firstRetryDelayMs
        await disconnected
      } catch (error) {
        onAttemptFinished()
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
