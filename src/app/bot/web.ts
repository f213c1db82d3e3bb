/**
 * Connects Quorum's built-in web chat to the bot process.
 *
 * The web server in chat/web isn't allowed to import Redis or Proxmox code. Instead, this file gives it a set of
 * functions (`WebPorts`) for everything it needs: submitting input, channel history, sign-in, read permissions and
 * autocompletion. If the course is enabled, classroom/web-ports.ts wraps these to keep the students' channels private.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { type HttpServer, serveHttp } from '../../chat/http/serve.ts'
import { webSender } from '../../chat/web/sender.ts'
import { type WebPorts, webChat } from '../../chat/web/server.ts'
import { WebSignIn } from '../../cluster/access/web-sign-in.ts'
import type { Config, Environment } from '../../config.ts'
import { steadyNow } from '../../core/time.ts'
import { autocomplete } from '../../dialog/autocomplete.ts'
import { isPrivateLine } from '../../dialog/private-lines.ts'
import type { AuditedJobEnds } from '../../engine/jobs/audited-job-ends.ts'
import { CardStore } from '../../engine/messaging/card-store.ts'
import { ChannelLog } from '../../engine/messaging/channel-log.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { HeldMessages } from '../../engine/messaging/held-messages.ts'
import type { Inbox } from '../../engine/messaging/inbox.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { describeChannels, type Readers } from '../channels.ts'
import type { ClassKeys } from '../classroom/admission.ts'
import type { DialogForms } from '../classroom/dialogs.ts'
import type { Registry } from '../classroom/registry.ts'
import { withCourse, withJoining, withStudentChannels } from '../classroom/web-ports.ts'
import { listWebChannels } from '../cluster-channels.ts'
import { createErrorExplainer } from '../explain-error.ts'
import { subscribeToRemovals } from '../removal/notices.ts'
import type { Runtime } from '../runtime.ts'
import { withOneHighlight, withUsableButtons } from './card-buttons.ts'
import { ClusterOverviews } from './cluster-overviews.ts'
import { withPoolCheck } from './pool-audience.ts'
import { createChannelRules } from './web-channels.ts'

/** How often we try to store the messages that were held in memory while Redis wasn't accepting writes. */
const storeHeldIntervalMs = 1000
const maxExtraPorts = 20

/** Starts the web chat's server and the delivery of messages to it. Returns `undefined` if it isn't configured. */
export async function openWeb(parts: {
  config: Config
  environment: Environment
  runtime: Runtime
  readers: Readers
  /** The services for autocompletion and the side panel. */
  services: DispatchServices
  forms: DialogForms
  inbox: Inbox
  ends: AuditedJobEnds
  deliver: (sender: ChatSender) => void
  held: HeldMessages
  lab: boolean
  registry: Registry | undefined
  classKeys: ClassKeys | undefined
}): Promise<{ url: string; close(): Promise<void> } | undefined> {
  const { config, runtime } = parts
  const address = config.chat.web?.listen
  if (!address) return undefined
  const { queueRedis, subscriber, prefix, recordCrypto, now } = runtime
  const channels = new ChannelLog(queueRedis, subscriber, prefix, recordCrypto, now, parts.held)
  const ports = withClass(createPorts(parts), parts)
  parts.deliver(withPoolCheck(webSender(channels, ports), parts.readers))
  const server = await listenFrom(webChat(ports), address, {
    tryNext: parts.lab,
    publicUrl: runtime.config.http.publicUrl,
  })
  const url = `http://${address.host}:${server.port}`
  runtime.log.info({ url }, 'web chat')

  runtime.loops.start({ name: 'held-messages', intervalMs: storeHeldIntervalMs }, () => channels.storeHeld())
  return { url, close: () => server.close() }
}

/**
 * Creates the sign-in service. Used links and ended sessions are recorded locally in the same way as finished jobs, and
 * other hosts learn about them from the audit trail, through `ends`.
 */
export const openSignIn = (
  { requestRedis, prefix, recordCrypto, ended, audit, access }: Runtime,
  ends: AuditedJobEnds,
): WebSignIn =>
  new WebSignIn({
    redis: requestRedis,
    prefix,
    recordCrypto,
    now: Date.now,
    random: randomBytes,
    access,
    history: {
      has: async (id) => ((await ended.of(id)) ?? (await ends.of(id))) !== undefined,
      async add(kind, id, who) {
        await ended.add(id, kind)
        await audit.log.append({ kind, who, revoked: id })
      },
    },
  })

function withClass(ports: WebPorts, { registry, classKeys }: Parameters<typeof openWeb>[0]): WebPorts {
  if (!registry) return withStudentChannels(ports)
  return classKeys ? withJoining(ports, registry, classKeys) : withCourse(ports, registry)
}

function createPorts({
  config,
  environment,
  runtime,
  readers,
  services,
  forms,
  inbox,
  ends,
  held,
}: Parameters<typeof openWeb>[0]): WebPorts {
  const { requestRedis, subscriber, prefix, recordCrypto, access } = runtime
  // Use `requestRedis`, so that HTTP requests fail immediately while Redis is down.
  const channels = new ChannelLog(requestRedis, subscriber, prefix, recordCrypto, runtime.now, held)
  const cards = new CardStore(requestRedis, prefix, recordCrypto)
  const { clusterOf } = describeChannels(config)
  const overviews = new ClusterOverviews({
    clusters: readers,
    access,
    clusterOf,
    oncall: services.oncall,
    now: steadyNow,
  })
  return {
    inbox,
    forms,
    channels,
    listHeld: (channel) => held.list().filter((message) => message.channel === channel),
    listChannels: async () => [...new Set([...(await channels.list()), ...listWebChannels(config)])],
    access,
    ...createChannelRules(config, access),
    isPrivateLine: (text) => isPrivateLine(text, runtime.catalogue),
    nameOf: (identity) => access.person(identity)?.name,
    insertPicture: (message) => runtime.pictures.insertInto(message),
    async chooseButtons({ message, audience, channel }, identity) {
      if (identity === undefined) return withOneHighlight(message)

      const reader = { identity, target: `web:${channel}`, cluster: audience?.cluster }
      return withOneHighlight(await withUsableButtons(message, reader, services))
    },
    targetOf: async (card) => {
      const stored = await cards.get(card)
      return stored?.target.startsWith('web:') ? stored.target : undefined
    },
    async complete(request) {
      // Fail at once while Redis is down. The connection of `services` would wait for it to return.
      await requestRedis.ping()
      return autocomplete(request, services)
    },
    listClusters: (identity, channel) => overviews.list(identity, `web:${channel}`),
    labControl: environment.labControl,
    labIsChanging: (locales) => runtime.labLanguage?.noteBrowser(locales),
    signIn: config.chat.web!.signIn,
    sessions: openSignIn(runtime, ends),
    listenForRemovals: subscribeToRemovals(runtime),
    publicUrl: config.http.publicUrl,
    newId: () => randomUUID().replaceAll('-', '').slice(0, 20),
    explain: createErrorExplainer(config),
    report: runtime.report,
  }
}

/** Listens on the given address. With `tryNext`, tries up to `maxExtraPorts` higher ports if the port is taken. */
async function listenFrom(
  app: ReturnType<typeof webChat>,
  address: { host: string; port: number },
  { tryNext, publicUrl }: { tryNext: boolean; publicUrl: string | undefined },
): Promise<HttpServer> {
  for (let port = address.port; ; port++) {
    try {
      return await serveHttp(app, { host: address.host, port }, { publicUrl })
    } catch (error) {
      const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
      if (!isTaken || !tryNext || port >= address.port + maxExtraPorts) throw error
    }
  }
}
