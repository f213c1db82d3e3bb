/**
 * What a feature can contribute to Quorum's processes, and what it is given for that.
 *
 * The logic of a feature is in src/features, and knows neither the configuration nor the process that it runs in. Its
 * file in this folder connects it, by exporting one `Feature`. The bot and the workers call the hooks of all features
 * in the order of ../wiring/feature-list.ts. Every hook is optional; ./usage.ts is a small example.
 */
import type { Hono } from 'hono'
import type { Config, Environment } from '../../config.ts'
import type { RunServices } from '../../core/worker.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { ChatInspectors } from '../../features/doctor/chat-checks.ts'
import type { CardClicks, DispatchServices } from '../../orders/events.ts'
import type { AccessTokens, Clusters } from '../../proxmox/port.ts'
import type { openWriters } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

export interface Feature {
  /** Creates what commands may use. A worker has these services too, because it plans each job again before it runs it. */
  services?(context: ServiceContext): Partial<DispatchServices>
  /** Creates what running jobs may use. */
  jobServices?(context: ProcessContext): Partial<RunServices>
  /** Replaces services by ones that reach the machines of this cluster only. */
  limitToCluster?(cluster: string, services: MachineServices, context: ClusterContext): Partial<MachineServices>
  /** Adds what the feature knows better than Proxmox to the clients with which commands read. */
  wrapReaders?(runtime: Runtime, readers: Clusters): Clusters
  /** Recognizes the buttons on the feature's own cards. */
  clicks?(runtime: Runtime): CardClicks

  /** Runs before the bot takes its first line or delivers its first card. */
  extendBot?(context: ProcessContext): BotExtension
  /** Runs when the bot has opened its chats, just before it opens its HTTP listeners. */
  startInBot?(context: ProcessContext): RunningInBot
  /** Runs in every worker, including the one that each student's simulated cluster has inside the bot. */
  startInWorker?(context: WorkerContext): Running
  /** Runs afterwards, and not for students. Whatever calls people belongs here. */
  startInWorkerProcess?(context: ProcessContext): Running
}

/** A process that ends stops its loops itself. `close` is for what it must wait for. */
export interface Running {
  close?(): Promise<unknown>
}

export interface RunningInBot extends Running {
  /** The parts that `/readyz` reports as failing, such as `{ 'watcher:main': false }`. */
  failingParts?(): Record<string, false>
  /** Lines for `/metrics`, in the text format of Prometheus. */
  metrics?(): Promise<string>
  /** Adds routes to the public listener. Leave it out if none is configured, since a webhook implies a proxy in front of it. */
  addWebhooks?(app: Hono): void
}

export interface BotExtension {
  /** Services that only the bot has. */
  services?: Partial<DispatchServices>
  /** Senders for targets that are no chat. */
  senders?: readonly ChatSender[]
  /** Lets the feature see each card before it is posted or edited. */
  wrapSender?(sender: ChatSender): ChatSender
}

/** The services that reach machines which quorum.yaml lists, such as power devices. Each machine belongs to one cluster. */
export type MachineServices = Pick<RunServices, 'powerDevices' | 'drills'>

export interface ClusterContext {
  runtime: Runtime
  environment: Environment
  clients: Clusters
}

interface BaseContext {
  runtime: Runtime
  environment: Environment
  /** Whether this is `quorum lab` or a student's simulated cluster. */
  lab: boolean
}

export interface ServiceContext extends BaseContext {
  config: Config
  /** The connection for answers to commands. It fails at once in the bot, and waits for Redis in a worker. */
  commandRedis: Redis
  /** Checks of the chat tokens, which only the bot has. */
  chat: ChatInspectors
  /** Registers something to close when the services are closed. */
  onClose(close: () => Promise<void>): void
}

export interface ProcessContext extends BaseContext {
  services: DispatchServices
  /** For tests on a fast simulator: how much shorter the pauses between requests are. @default 1 */
  tempo?: number | undefined
}

export interface WorkerContext extends ProcessContext {
  config: Config
  jobs: JobService
  jobServices: RunServices
  /** Clients with the read token, whose answers are not checked for quorum. */
  readers: Clusters
  /** Clients with the acting token. */
  writers: ReturnType<typeof openWriters>
  accessTokens: AccessTokens
  /** Whether no other process works on this store, as for a student. */
  isAlone: boolean
  /** A longer pause for loops that have nothing to do. Only a worker that is alone has one. */
  restMs: number | undefined
}
