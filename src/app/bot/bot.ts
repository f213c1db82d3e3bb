/**
 * The bot process, which receives lines and clicks from the chats, answers them, and delivers cards.
 *
 * It has the chat tokens, but no token that changes a cluster. A change becomes a job in Redis, which a worker runs.
 *
 * Both directions go through queues in Redis, so that a restart loses neither a stored line nor a card. The chats put
 * what they receive into the inbox, and the router passes it on to the commands or to a student's lab. Every process
 * puts its cards into the outbox, from which one sender for each platform posts or edits them.
 */

import { join } from 'node:path'
import { withCardUrls } from '../../chat/card-links.ts'
import { withFormerLabels } from '../../chat/web/former-labels.ts'
import { HostMeasurer } from '../../cluster/nodes/host-measurements.ts'
import { answerMembership } from '../../cluster/nodes/membership/membership-facts.ts'
import { openRootChecks } from '../../cluster/nodes/root-access.ts'
import { openVolumeLists } from '../../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../../config.ts'
import { forPeople, type Message } from '../../core/message.ts'
import type { Membership } from '../../core/roles.ts'
import { warmUpResolver } from '../../dialog/conversation/warm-up.ts'
import { Forms } from '../../dialog/forms.ts'
import { LineOrder } from '../../dialog/line-order.ts'
import { clickInTurn } from '../../dialog/turns.ts'
import { openArrivals } from '../../engine/messaging/arrivals.ts'
import { type ChatSender, startDelivery } from '../../engine/messaging/delivery.ts'
import { HeldMessages } from '../../engine/messaging/held-messages.ts'
import { Inbox, startInbox } from '../../engine/messaging/inbox.ts'
import type { StoredCard } from '../../engine/messaging/outbox.ts'
import { RedisPreferences } from '../../engine/messaging/preferences.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { notifyOfWaitEnd } from '../../orders/solo-wait.ts'
import { waitLoop, watchWaitingOrders } from '../../orders/waiting/wait.ts'
import { withWordedButtons } from '../../syntax/labels/buttons.ts'
import { spellMessage } from '../../syntax/spell-message.ts'
import { openAuditedJobEnds, startAuditUpkeep } from '../audit.ts'
import { withCompletionCache } from '../channels.ts'
import type { ClassKeys } from '../classroom/admission.ts'
import { routeForms, routeNoteForm } from '../classroom/dialogs.ts'
import type { Host } from '../classroom/installation.ts'
import { loadConfiguredLessons } from '../classroom/load-lessons.ts'
import type { Registry } from '../classroom/registry.ts'
import { openRouter } from '../classroom/router.ts'
import { keepNodesKnown, openQuorumCheckedReaders } from '../clusters.ts'
import { openInstallListener } from '../install.ts'
import { watchForLostRecords } from '../lost-records.ts'
import { createMembership } from '../membership.ts'
import { connectRuntime, openJobService } from '../runtime.ts'
import { StoreAlarm } from '../store-alarm/store-alarm.ts'
import { createDispatchServices } from '../wiring/dispatch-services.ts'
import { extendBot, openFeatureServices, startFeaturesInBot, wrapReaders } from '../wiring/feature-hooks.ts'
import { discordPermissions, openDiscord, openDiscordMembership } from './discord.ts'
import { openHttpServer } from './http-server.ts'
import { forgetLab } from './lab-reset.ts'
import { watchForRedisRepairs } from './redis-repairs.ts'
import { openSlack, openSlackClients, slackScopes } from './slack.ts'
import { deliverToChats } from './store-alarm-chats.ts'
import { openWeb } from './web.ts'

export interface RunningBot {
  /** Address of the web chat, if it is on. */
  web?: string
  /** Address that serves health, webhooks and one-time links. */
  http?: string
  /** Address that serves readiness and metrics. */
  monitoring?: string
  /** The students, if the course is on. */
  registry?: Registry | undefined
  /** Only the lab has it. */
  forgetLab?(): Promise<void>
  close(): Promise<void>
}

interface BotOptions {
  config: Config
  environment: Environment
  key: Buffer
  membership: Membership
  /** If the port of the web chat is taken, the lab uses the next free one. */
  lab?: boolean
  /** For tests: how much faster than real time the waits for chat platforms pass. @default 1 */
  tempo?: number
  /** The simulated clock, in milliseconds. */
  labTime?: () => number
  /** For `quorum class`: people join the web chat with these. */
  classKeys?: ClassKeys
  /** `quorum class` has loaded them, to show their faults. Otherwise they follow from the configuration. */
  lessons?: Host['lessons']
}

/** Indexing the phrases blocks the process for 0.3 s. An exact command needs no index, so those that are waiting go first. */
const warmUpAfterMs = 3000

export async function startBot(options: BotOptions): Promise<RunningBot> {
  const { config, environment, key, classKeys, tempo = 1, lab = false } = options
  // What was started last is closed first.
  const closers: (() => unknown)[] = []

  const membership = createMembership(options.membership)
  const runtime = await connectRuntime({ ...options, membership, name: 'bot' })
  const { queueRedis, requestRedis, prefix, recordCrypto, access, log } = runtime
  closers.push(() => runtime.close())

  const heldMessages = new HeldMessages()
  const alarm = new StoreAlarm(runtime, {
    ...options,
    role: 'bot',
    listDeliveries: deliverToChats(runtime, heldMessages),
  })
  // The chats connect only when Redis answers.
  await alarm.startAndLoadStore()

  // Stored messages are handled as soon as the inbox starts, and their authors may have roles by Slack or Discord
  // groups.
  const discordAccess = await openDiscordMembership(config, runtime)
  if (discordAccess) membership.add(discordAccess.membership)
  const slackClients = await openSlackClients(config, runtime)
  if (slackClients) membership.add(slackClients.membership)

  const readers = wrapReaders(runtime, openQuorumCheckedReaders(runtime))
  const jobs = openJobService(runtime, readers)
  const preferences = new RedisPreferences(queueRedis, prefix, access)

  // Workers answer these questions, because the bot has neither root's password nor a token that sees backups.
  const requests = { ...runtime, redis: requestRedis, now: Date.now }
  const hostMeasurer = new HostMeasurer(requests, readers)
  const rootChecks = openRootChecks(requests)
  const volumeLists = openVolumeLists(requests, readers)

  const featureServices = openFeatureServices({
    runtime,
    config: runtime.config,
    environment,
    lab,
    commandRedis: requestRedis,
    chat: {
      slack: slackClients ? () => slackScopes(slackClients.interactive) : 'off',
      discord: discordAccess ? () => discordPermissions(discordAccess.access) : 'off',
    },
  })
  closers.push(
    () => hostMeasurer.close(),
    () => rootChecks.close(),
    () => volumeLists.close(),
    () => jobs.close(),
    () => featureServices.close(),
  )
  keepNodesKnown(runtime, readers)
  startAuditUpkeep(runtime)
  watchForLostRecords(runtime)

  const ends = openAuditedJobEnds(runtime, environment.dataDir)
  closers.push(() => ends.close())
  // No line is handled before the ended orders are known, or a change that another host has made could be made again.
  await ends.catchUp()

  const inbox = new Inbox(requestRedis, prefix, recordCrypto)
  const services = createDispatchServices({
    runtime,
    environment,
    readers,
    jobs,
    featureServices: featureServices.services,
    preferences,
    hostMeasurer,
    checkRootAccess: rootChecks.checkRootAccess,
    volumes: volumeLists.volumes,
    ends,
  })
  services.clickLater = inbox.clickLater.bind(inbox)
  const context = { runtime, environment, lab, services }
  const extensions = extendBot(context)

  const folder = lab ? join(environment.dataDir, 'lab') : environment.dataDir
  watchForRedisRepairs(runtime, folder)
  const lessons = options.lessons ?? (await loadConfiguredLessons(runtime))
  const router = await openRouter({ runtime, services, environment, key, folder, lessons }, membership)
  const { registry } = router
  closers.push(router.close)

  const queues = { redis: queueRedis, prefix, takeoverMs: environment.takeoverMs }
  const people = runtime.labLanguage?.observe(router, services) ?? router
  const arrivals = openArrivals(queueRedis, prefix, recordCrypto)
  const lines = new LineOrder(arrivals, services, (line) => people.handleLine(line))
  runtime.loops.start(
    waitLoop,
    watchWaitingOrders(services, (end) => inbox.clicked(end)),
  )
  const dispatch = {
    handleLine: (typed: TypedLine) => lines.handleMessage(typed),
    click: (clicked: Click) =>
      clicked.soloFrom === undefined
        ? clickInTurn(clicked, arrivals, services, () => people.click(clicked))
        : notifyOfWaitEnd(clicked, services),
  }
  const inboxWorker = startInbox({ ...queues, recordCrypto, audit: runtime.audit.log.append, dispatch, log })
  const membershipWorker = answerMembership({ ...runtime, redis: queueRedis, membership, now: Date.now })
  closers.push(
    () => inboxWorker.close(true),
    () => membershipWorker.close(),
    () => inbox.close(),
  )

  const deliver = (sender: ChatSender): void => {
    const { cards, outbox, loops } = runtime
    const present = async (card: StoredCard): Promise<Message> => {
      const message = presentCard(card, sender.platform, services)
      // The web chat stores what it is sent, so it inserts a private picture when that is read.
      if (sender.platform === 'web') return message

      const linked = await withCardUrls(message, {
        platform: sender.platform,
        findPosted: async (key) => (await cards.get(key))?.posted,
        linkTo: async (posted) => sender.linkTo?.(posted),
      })
      return runtime.pictures.insertInto(linked)
    }
    const wrapped = extensions.wrapSender(registry?.chats.follow(sender) ?? sender)
    const worker = startDelivery({ ...queues, cards, outbox, loops, sender: wrapped, present, tempo, log })
    closers.push(() => worker.close(true))
  }

  for (const sender of extensions.senders) deliver(sender)
  const web = await openWeb({
    config,
    environment,
    runtime,
    readers,
    inbox,
    ends,
    deliver,
    held: heldMessages,
    lab,
    registry,
    classKeys,
    services,
  })
  if (web) closers.push(web.close)

  const cached = withCompletionCache(readers)
  const note = routeNoteForm(services, router)
  const forms = routeForms(new Forms(services, (cluster) => cached.get(cluster)!), services, router)
  const chat = { services, config, inbox, runtime, deliver, forms, note, lab, router }

  const slack = slackClients && (await openSlack({ ...chat, clients: slackClients, tempo }))
  if (slack) closers.push(() => slack.close())
  const discord = discordAccess && (await openDiscord({ ...chat, readers, preferences, account: discordAccess }))
  if (discord) closers.push(() => discord.close())

  const features = startFeaturesInBot(context)
  closers.push(features.close)
  const http = await openHttpServer({ runtime, jobs, alarm, slack, discord, features: features.running })
  closers.push(http.close)

  const installListener = await openInstallListener(runtime)
  if (installListener) closers.push(installListener.close)

  const warmUp = setTimeout(warmUpResolver, warmUpAfterMs, services.catalogue)
  closers.push(() => clearTimeout(warmUp))

  const running: RunningBot = {
    ...http.urls,
    registry,
    async close() {
      alarm.stop()
      for (const close of closers.reverse()) await Promise.resolve(close()).catch(() => {})
    },
  }
  if (web) running.web = web.url
  if (lab) running.forgetLab = () => forgetLab(context)
  return running
}

/** Adapts the message of a card to a chat, and to the language of its readers. */
function presentCard({ message, language, target }: StoredCard, platform: string, services: DispatchServices): Message {
  const readersLanguage = language ?? services.channels.languageOf(target) ?? 'en'
  const worded = withWordedButtons(message, readersLanguage, services.catalogue)

  // Programs read the web chat's API, so there the page does the abridging.
  const shown = platform === 'web' ? withFormerLabels(worded) : forPeople(worded)

  // Discord writes commands in its own syntax, which is English.
  if (platform === 'discord') return shown

  return spellMessage(shown, readersLanguage, services.catalogue)
}
