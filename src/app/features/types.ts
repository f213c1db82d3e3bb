/**
 * Defines the `Feature` interface, through which a feature plugs into the bot and worker processes, and the context
 * that its hooks receive.
 *
 * A feature's logic lives in `src/features` and knows nothing about the configuration or the process it runs in. A file
 * in this folder wires it up by exporting a `Feature`. The bot and the workers call the hooks of all features in the
 * order of `../wiring/feature-list.ts`. Every hook is optional, and `./usage.ts` is a small example.
 */
import type { Hono } from 'hono'
import type { Config, Environment } from '../../config.ts'
import type { RunServices } from '../../core/worker.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { ChatInspectors } from '../../features/doctor/chat-checks.ts'
import type { CardClicks, DispatchServices } from '../../orders/events.ts'
import type { Middleware } from '../../orders/middleware.ts'
import type { AccessTokens, Clusters } from '../../proxmox/port.ts'
import type { openWriters } from '../clusters.ts'
import type { Runtime } from '../runtime.ts'

export interface Feature {
  /** Creates services for commands. Workers get them too, because a worker plans each job again before running it. */
  services?(context: ServiceContext): Partial<DispatchServices>
  /** Creates services for running jobs. */
  jobServices?(context: ProcessContext): Partial<RunServices>
  /** Returns replacement services that can only reach the machines of `cluster`. */
  limitToCluster?(cluster: string, services: MachineServices, context: ClusterContext): Partial<MachineServices>
  /** Wraps the Proxmox clients that commands read with, to add facts that the feature knows better than Proxmox. */
  wrapReaders?(runtime: Runtime, readers: Clusters): Clusters
  /** Returns a handler for the buttons on the feature's own chat messages (cards). */
  clicks?(runtime: Runtime): CardClicks
  /** Hooks around the handling of every line, plan and reply, whichever command it belongs to. */
  middleware?: Middleware

  /** Runs before the bot handles its first incoming message or delivers its first card. */
  extendBot?(context: ProcessContext): BotExtension
  /** Runs once the bot has connected to its chat platforms, just before it opens its HTTP listeners. */
  startInBot?(context: ProcessContext): RunningInBot
  /**
   * Runs in every worker. In a class, that includes the worker that the bot runs for each student's simulated cluster.
   */
  startInWorker?(context: WorkerContext): Running
  /** Runs after `startInWorker`, but not in students' workers. Anything that pages or notifies people belongs here. */
  startInWorkerProcess?(context: ProcessContext): Running
}

/**
 * What a start hook returns. The process stops all background loops on shutdown, so `close` is only needed for work
 * that the process must wait for.
 */
export interface Running {
  close?(): Promise<unknown>
}

export interface RunningInBot extends Running {
  /** Returns the parts that `/readyz` should report as failing, such as `{ 'watcher:main': false }`. */
  failingParts?(): Record<string, false>
  /** Returns lines for `/metrics`, in the Prometheus text format. */
  metrics?(): Promise<string>
  /**
   * Adds webhook routes to the public HTTP listener. Omit this if no webhook is configured, because having one implies
   * that a proxy sits in front of the listener.
   */
  addWebhooks?(app: Hono): void
}

export interface BotExtension {
  /** Services that only the bot has. */
  services?: Partial<DispatchServices>
  /** Senders for delivery targets that aren't chat platforms. */
  senders?: readonly ChatSender[]
  /** Lets the feature see each card before it is posted or edited. */
  wrapSender?(sender: ChatSender): ChatSender
}

/**
 * The services that control machines listed in `quorum.yaml`, such as power devices. Each machine belongs to one
 * cluster.
 */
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
  /**
   * The Redis connection for responding to commands. While Redis is down, its requests fail immediately in the bot, but
   * wait in a worker.
   */
  commandRedis: Redis
  /** Checks for the chat platforms' tokens, which only the bot has. */
  chat: ChatInspectors
  /** Registers a cleanup function to run when the services are closed. */
  onClose(close: () => Promise<void>): void
}

export interface ProcessContext extends BaseContext {
  services: DispatchServices
  /** The clients behind `services.clusters`, without a role's limits. Only for background work that answers nobody. */
  clusters: Clusters
  /** Divides the pauses between requests by this factor, for tests on a fast simulator. Defaults to 1. */
  tempo?: number | undefined
}

export interface WorkerContext extends ProcessContext {
  config: Config
  jobs: JobService
  jobServices: RunServices
  /** Proxmox clients with the read-only token. They don't check that the responding node has quorum. */
  readers: Clusters
  /** Proxmox clients with the `act` token, which may make changes. */
  writers: ReturnType<typeof openWriters>
  accessTokens: AccessTokens
  /** Whether this is the only process that uses this data in Redis, as with a student's simulated cluster. */
  isAlone: boolean
  /** A longer pause for loops that are idle. Only set if `isAlone` is true. */
  restMs: number | undefined
}
