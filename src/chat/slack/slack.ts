import type { IncomingMessage, ServerResponse } from 'node:http'
import { App, HTTPReceiver } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { withTimeLimit } from '../time-limit.ts'
import { callWithinMs, clientOptions, type SlackAccess, type SlackClients, sdkLogger } from './clients.ts'
import { listenToHome, type ReadHome } from './home.ts'
import { type ListenPorts, listen } from './listen.ts'
import { openSocket } from './sockets.ts'

/** The bot starts without Slack if it does not connect within this time, and keeps trying. */
const startWithinMs = 10_000

export interface SlackConnection {
  connected(): boolean
  /** What Slack refuses at the moment, one line each. */
  troubles(): string[]
  /** Takes Slack's requests if there are no sockets. Checks their signature and age. */
  requests?: (request: IncomingMessage, response: ServerResponse) => void
  close(): Promise<void>
}

/**
 * Receives messages and clicks from Slack: with an app token over two sockets, so that no event is lost while Slack
 * refreshes one of them; else over signed HTTP.
 */
export async function connectSlack(
  options: SlackAccess &
    Pick<ListenPorts, 'inbox' | 'forms' | 'note' | 'cardOf'> & {
      appToken?: Secret | undefined
      signingSecret?: Secret | undefined
      clients: SlackClients
      readHome?: ReadHome
    },
): Promise<SlackConnection> {
  const { log, clients, appToken, apiUrl, signingSecret } = options
  const { health, membership } = clients
  const logger = sdkLogger(log)
  const botToken = options.botToken.reveal()
  const sockets = appToken === undefined ? [] : [0, 1].map(() => openSocket({ appToken, apiUrl, logger, log }))
  const http =
    appToken === undefined
      ? new HTTPReceiver({ signingSecret: signingSecret?.reveal() ?? '', endpoints: '/slack/events', logger })
      : undefined
  const app = new App({
    receiver: http ?? sockets[0]!.receiver,
    // Without asking Slack each time who the bot is, so that events are answered also while it does not say.
    authorize: async () => {
      const { self } = membership
      return { botToken, ...(self ? { botUserId: self.user, teamId: self.team } : {}) }
    },
    clientOptions: clientOptions(apiUrl, callWithinMs),
    logger,
  })
  for (const { receiver } of sockets.slice(1)) receiver.init(app)
  listen(app, { ...options, ...clients })
  if (options.readHome) listenToHome(app, options.readHome, clients, log)
  app.error(async (error) => log.error({ error: error.message }, 'Slack'))
  const connecting = [membership.askSelf(), ...sockets.map((socket) => socket.keepConnected())]
  await withTimeLimit(startWithinMs, Promise.allSettled(connecting)).catch(() => {})
  const connected = () => health.isTrusted && (http !== undefined || sockets.some((socket) => socket.isConnected()))
  if (connected()) log.info({ mode: http ? 'http' : 'socket' }, 'Slack is connected')
  return {
    connected,
    troubles: () => health.troubles(),
    ...(http ? { requests: (request, response) => http.requestListener(request, response) } : {}),
    async close() {
      await Promise.all(sockets.map((socket) => socket.close()))
    },
  }
}
