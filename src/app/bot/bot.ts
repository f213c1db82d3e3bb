/**
 * Starts the bot process, which receives messages and button clicks from the chats, responds to them, and delivers
 * cards (chat messages that Quorum edits as things change).
 *
 * The bot has the chat tokens, but no token that can change a cluster. A change becomes a job in Redis, which a worker
 * process runs.
 *
 * Both directions go through Redis queues, so a restart loses neither a received message nor a card. The chat adapters
 * put what they receive into the inbox, and the router passes it to the commands or to a student's practice lab. Every
 * process puts its cards into the outbox, and one sender per platform posts or edits them.
 */

import { join } from 'node:path'
import { withCardUrls } from '../../chat/card-links.ts'
import { HostMeasurer } from '../../cluster/nodes/host-measurements.ts'
import { answerMembership } from '../../cluster/nodes/membership/membership-facts.ts'
import { openRootChecks } from '../../cluster/nodes/root-access.ts'
import { openVolumeLists } from '../../cluster/storage/volume-lists.ts'
import type { Config, Environment } from '../../config.ts'
import type { Message } from '../../core/message.ts'
import type { Membership } from '../../core/roles.ts'
import { warmUpResolver } from '../../dialog/conversation/warm-up.ts'
import { Forms } from '../../dialog/forms.ts'
import { LineOrder } from '../../dialog/line-order.ts'
import { clickInTurn } from '../../dialog/turns.ts'
import { openArrivals } from '../../engine/messaging/arrivals.ts'
import type { StoredCard } from '../../engine/messaging/card-store.ts'
import { type ChatSender, startDelivery } from '../../engine/messaging/delivery.ts'
import { HeldMessages } from '../../engine/messaging/held-messages.ts'
import { Inbox, startInbox } from '../../engine/messaging/inbox.ts'
import { RedisPreferences } from '../../engine/messaging/preferences.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { watchWaits } from '../../orders/flow/review-cards.ts'
import { waitLoop } from '../../orders/waiting/wait.ts'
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
import { findOnlyReader, withOneHighlight, withUsableButtons } from './card-buttons.ts'
import { discordPermissions, openDiscord, openDiscordMembership } from './discord.ts'
import { openHttpServer } from './http-server.ts'
import { forgetLab } from './lab-reset.ts'
import { watchForRedisRepairs } from './redis-repairs.ts'
import { openSlack, openSlackClients, slackScopes } from './slack.ts'
import { deliverToChats } from './store-alarm-chats.ts'
import { openWeb } from './web.ts'

export interface RunningBot {
  /** The web chat's URL, if it is enabled. */
  web?: string
  /** The URL of the listener for the health check, webhooks and one-time links. */
  http?: string
  /** The URL of the listener for readiness and metrics. */
  monitoring?: string
  /** The registry of students, if the course is enabled. */
  registry?: Registry | undefined
  /** Discards the stored data about the simulated cluster. Only set in the lab. */
  forgetLab?(): Promise<void>
  close(): Promise<void>
}

interface BotOptions {
  config: Config
  environment: Environment
  key: Buffer
  membership: Membership
  /**
   * Whether this is the lab (Quorum on a simulated cluster), which uses the next free port if the web chat's is taken.
   */
  lab?: boolean
  /** For tests: speeds up the waits for chat platforms by this factor. @default 1 */
  tempo?: number
  /** Returns the simulated time in milliseconds. */
  labTime?: () => number
  /** For `quorum class`: the PIN and teacher key for joining the web chat. */
  classKeys?: ClassKeys
  /**
   * The lessons, if `quorum class` has already loaded them to report errors. Otherwise they come from the
   * configuration.
   */
  lessons?: Host['lessons']
}

/**
 * How long to wait before indexing the phrases for free-text requests, which blocks the process for 0.3 seconds. Exact
 * commands don't need the index, so the delay lets any queued ones go first.
 */
const warmUpAfterMs = 3000

/**
 * Starts the bot in these phases:
 * 1. Connect to Redis and wait for the stored data.
 * 2. Create the services that commands use, and start the background loops.
 * 3. Start processing the inbox.
 * 4. Connect the web chat, Slack and Discord, each with its own sender.
 * 5. Start the features and the HTTP listeners.
 */
export async function startBot(options: BotOptions): Promise<RunningBot> {
  const { config, environment, key, classKeys, tempo = 1, lab = false } = options
  // Cleanup functions, which `close` runs in reverse order.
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
  // Wait for Redis before connecting the chats. The alarm warns users if it stays down.
  await alarm.startAndLoadStore()

  // Set up the group lookups first. Stored messages are handled as soon as the inbox starts, and their authors' roles
  // may come from Slack or Discord groups.
  const discordAccess = await openDiscordMembership(config, runtime)
  if (discordAccess) membership.add('discord', discordAccess.membership)
  const slackClients = await openSlackClients(config, runtime)
  if (slackClients) membership.add('slack', slackClients.membership)

  // Create the services that commands use. `readers` has one read-only Proxmox client per cluster.
  const readers = wrapReaders(runtime, openQuorumCheckedReaders(runtime))
  const jobs = openJobService(runtime, readers)
  const preferences = new RedisPreferences(queueRedis, prefix, access)

  // Forward these requests to workers, because the bot has neither root's password nor a token that can see backups.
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

  const jobEnds = openAuditedJobEnds(runtime, environment.dataDir)
  closers.push(() => jobEnds.close())
  // Learn which jobs have finished before handling any input, or we could repeat a change that another host has made.
  await jobEnds.catchUp()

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
    ends: jobEnds,
  })
  services.startTimer = inbox.startTimer.bind(inbox)
  const context = { runtime, environment, lab, services, clusters: readers }
  // Let the features add their bot-only services to `services`. They return their own senders, and a wrapper for all
  // senders.
  const extensions = extendBot(context)

  const folder = lab ? join(environment.dataDir, 'lab') : environment.dataDir
  watchForRedisRepairs(runtime, folder)
  const lessons = options.lessons ?? (await loadConfiguredLessons(runtime))
  const router = await openRouter({ runtime, services, environment, key, folder, lessons }, membership)
  const { registry } = router
  closers.push(router.close)

  // Start processing the inbox. `arrivals` lists the commands that any bot is still planning, so that a later, related
  // command can't overtake one of them.
  const queues = { redis: queueRedis, prefix, takeoverMs: environment.takeoverMs }
  const inputHandler = runtime.labLanguage?.observe(router, services) ?? router
  const arrivals = openArrivals(queueRedis, prefix, recordCrypto)
  const lineOrder = new LineOrder(arrivals, services, (line) => inputHandler.handleLine(line))
  // Poll the commands and cards that are waiting. When a command's wait is over, an event goes into the inbox.
  runtime.loops.start(
    waitLoop,
    watchWaits(services, (end) => inbox.startTimer(end)),
  )
  const dispatch = {
    handleLine: (typed: TypedLine) => lineOrder.handleMessage(typed),
    click: (clicked: Click) => clickInTurn(clicked, arrivals, services, () => inputHandler.click(clicked)),
    handleTimer: router.handleTimer,
  }
  const inboxWorker = startInbox({ ...queues, recordCrypto, audit: runtime.audit.log.append, dispatch, log })
  const membershipWorker = answerMembership({ ...runtime, redis: queueRedis, membership, now: Date.now })
  closers.push(
    () => inboxWorker.close(true),
    () => membershipWorker.close(),
    () => inbox.close(),
  )

  /** Starts delivering the outbox's cards through a platform's sender. */
  const deliver = (sender: ChatSender): void => {
    const { cards, outbox, loops } = runtime
    const present = async (card: StoredCard): Promise<Message> => {
      const message = presentCard(card, sender.platform, services)
      // The web chat stores what we send it, so it only hides buttons and inserts private pictures when it is read.
      if (sender.platform === 'web') return message

      const reader = findOnlyReader(card, services)
      const usable = reader ? await withUsableButtons(message, reader, services) : message
      const linked = await withCardUrls(withOneHighlight(usable), {
        platform: sender.platform,
        findPosted: async (key) => (await cards.get(key))?.posted,
        linkTo: async (posted) => sender.linkTo?.(posted),
      })
      return runtime.pictures.insertInto(linked)
    }
    // If there is a class, also copy the students' messages for their teachers to read.
    const wrapped = extensions.wrapSender(registry?.chats.follow(sender) ?? sender)
    const worker = startDelivery({ ...queues, cards, outbox, loops, sender: wrapped, present, tempo, log })
    closers.push(() => worker.close(true))
  }

  for (const sender of extensions.senders) deliver(sender)
  // Connect the chats.
  const completionServices = withCompletionCache(services)
  // Dialogs bypass the inbox, so they need their own routing between real clusters and students' labs.
  const forms = routeForms(new Forms(completionServices, services), services, router)
  const web = await openWeb({
    config,
    environment,
    runtime,
    readers,
    inbox,
    ends: jobEnds,
    deliver,
    held: heldMessages,
    lab,
    registry,
    classKeys,
    forms,
    services: completionServices,
  })
  if (web) closers.push(web.close)

  const note = routeNoteForm(services, router)
  const chat = { services, config, inbox, runtime, deliver, forms, note, lab, router }

  const slack = slackClients && (await openSlack({ ...chat, clients: slackClients, tempo }))
  if (slack) closers.push(() => slack.close())
  const discord =
    discordAccess && (await openDiscord({ ...chat, services: completionServices, preferences, account: discordAccess }))
  if (discord) closers.push(() => discord.close())

  // Start the features and the HTTP listeners.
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

/** Adapts a card's message to a chat platform and to its readers' language. */
function presentCard({ message, language, target }: StoredCard, platform: string, services: DispatchServices): Message {
  const readersLanguage = language ?? services.channels.languageOf(target) ?? 'en'
  // Give a readable label to each button that only shows its command line.
  const labeled = withWordedButtons(message, readersLanguage, services.catalogue)

  // Don't translate commands for Discord, which shows them in its own English slash command syntax.
  if (platform === 'discord') return labeled

  return spellMessage(labeled, readersLanguage, services.catalogue)
}
