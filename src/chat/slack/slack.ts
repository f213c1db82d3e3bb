/**
 * Starts the Slack side of the bot: the receivers, the Bolt app and its handlers.
 *
 * Slack can reach a bot in two ways. In Socket Mode, the bot opens WebSockets and needs no public address. Slack sends
 * each event to one of the sockets, and replaces them every few hours. Otherwise, Slack posts signed requests to
 * `/slack/events`. If Slack is down at startup, the bot starts anyway so that the other platforms keep working.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { App, HTTPReceiver, type Receiver, type webApi } from '@slack/bolt'
import type { Secret } from '../../core/secret.ts'
import { withTimeLimit } from '../../core/time-limit.ts'
import { callTimeoutMs, type SlackAccess, type SlackClients, sdkLogger, sdkOptions } from './clients.ts'
import { applyManifest } from './health.ts'
import { listenToHome, type ReadHome } from './home.ts'
import { type ListenPorts, listen } from './listen.ts'
import { isSocketModeOff } from './scopes.ts'
import { openSocket, type Socket } from './sockets.ts'

/** How long startup waits for Slack to connect. After that, the bot continues without it and keeps trying. */
const startTimeoutMs = 10_000

export interface SlackConnection {
  connected(): boolean
  /** Returns one line for each call that Slack is currently rejecting. */
  troubles(): string[]
  /** The handler for Slack's HTTP requests, which checks their signature and age. Omitted in Socket Mode. */
  requests?: (request: IncomingMessage, response: ServerResponse) => void
  close(): Promise<void>
}

interface SlackOptions extends SlackAccess, Pick<ListenPorts, 'inbox' | 'forms' | 'note' | 'cardKeys'> {
  appToken?: Secret | undefined
  signingSecret?: Secret | undefined
  clients: SlackClients
  readHome?: ReadHome
}

/**
 * Starts receiving messages and clicks from Slack. With an app token, we open two sockets so that no event is lost
 * while Slack refreshes one of them. Without an app token, events arrive as signed HTTP requests.
 */
export async function connectSlack(options: SlackOptions): Promise<SlackConnection> {
  const { log, clients } = options
  const { health, membership } = clients

  const { http, sockets } = openReceivers(options)
  const app = createApp(http ?? sockets[0]!.receiver, options)
  // Bolt takes only one receiver, so attach the second socket to the same app ourselves.
  for (const { receiver } of sockets.slice(1)) receiver.init(app)

  listen(app, { ...options, ...clients })
  if (options.readHome) listenToHome(app, options.readHome, clients, log)
  app.error(async (error) => log.error({ error: error.message }, 'Slack'))

  sockets[0]?.receiver.client.once('authenticated', (answer: webApi.WebAPICallResult) => {
    if (isSocketModeOff(answer)) log.error({}, `the Slack app has Socket Mode turned off: ${applyManifest}`)
  })

  const connecting = [membership.askSelf(), ...sockets.map((socket) => socket.keepConnected())]
  await withTimeLimit(startTimeoutMs, Promise.allSettled(connecting)).catch(() => {})

  const canReceive = () => http !== undefined || sockets.some((socket) => socket.isConnected())
  const connection: SlackConnection = {
    // `isTrusted` is false while Slack rejects the bot token.
    connected: () => health.isTrusted && canReceive(),
    troubles: () => health.troubles(),
    async close() {
      await Promise.all(sockets.map((socket) => socket.close()))
    },
  }
  if (http) connection.requests = (request, response) => http.requestListener(request, response)

  if (connection.connected()) log.info({ mode: http ? 'http' : 'socket' }, 'Slack is connected')
  return connection
}

function openReceivers(options: SlackOptions): { http?: HTTPReceiver; sockets: Socket[] } {
  const { appToken, apiUrl, log } = options
  const logger = sdkLogger(log)

  if (appToken !== undefined) {
    const socketOptions = { appToken, apiUrl, logger, log }
    return { sockets: [openSocket(socketOptions), openSocket(socketOptions)] }
  }

  const signingSecret = options.signingSecret?.reveal() ?? ''
  return { http: new HTTPReceiver({ signingSecret, endpoints: '/slack/events', logger }), sockets: [] }
}

function createApp(receiver: Receiver, options: SlackOptions): App {
  const { clients, apiUrl, log } = options
  const botToken = options.botToken.reveal()

  // Supply our own `authorize`. By default, Bolt asks Slack who the bot is, and drops events while that fails.
  const authorize = async () => {
    const { self } = clients.membership
    return self ? { botToken, botUserId: self.user, teamId: self.team } : { botToken }
  }

  return new App({ receiver, authorize, clientOptions: sdkOptions(apiUrl, callTimeoutMs), logger: sdkLogger(log) })
}
