/**
 * Each function here calls one hook on all features (see `feature-list.ts`) and combines the results. The hooks are
 * documented in `../features/types.ts`.
 *
 * The types of the combined services are derived from the feature list. If a service is declared but no feature creates
 * it, the compiler reports an error where the services are assembled.
 */
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { CardClicks } from '../../orders/events.ts'
import type { Middleware } from '../../orders/middleware.ts'
import type { Clusters } from '../../proxmox/port.ts'
import type {
  ClusterContext,
  Feature,
  MachineServices,
  ProcessContext,
  Running,
  RunningInBot,
  ServiceContext,
  WorkerContext,
} from '../features/types.ts'
import type { Runtime } from '../runtime.ts'
import { featureList } from './feature-list.ts'

const features: readonly Feature[] = featureList

/**
 * The intersection of the return types of `Hook` across all features in `List`. It recurses through the tuple, and a
 * feature without the hook contributes `unknown`, which leaves an intersection unchanged.
 */
type Combined<Hook extends keyof Feature, List = typeof featureList> = List extends readonly [
  infer First,
  ...infer Rest,
]
  ? (First extends Record<Hook, (context: never) => infer Result> ? Result : unknown) & Combined<Hook, Rest>
  : unknown

export type FeatureServices = Combined<'services'>

export interface Closable {
  close(): Promise<void>
}

export function openFeatureServices(
  context: Omit<ServiceContext, 'onClose'>,
): Closable & { services: FeatureServices } {
  const closers: (() => Promise<void>)[] = []
  const onClose = (close: () => Promise<void>): void => void closers.push(close)

  return {
    services: Object.assign({}, ...features.map((feature) => feature.services?.({ ...context, onClose }))),
    close: async () => void (await Promise.all(closers.map((close) => close()))),
  }
}

export function openFeatureJobServices(context: ProcessContext): Combined<'jobServices'> {
  return Object.assign({}, ...features.map((feature) => feature.jobServices?.(context)))
}

/** Returns replacements for `services` that can only reach this cluster's machines, for use in one plan or job. */
export function limitToCluster(cluster: string, services: MachineServices, context: ClusterContext): MachineServices {
  return Object.assign({}, ...features.map((feature) => feature.limitToCluster?.(cluster, services, context)))
}

export function wrapReaders(runtime: Runtime, readers: Clusters): Clusters {
  return features.reduce((wrapped, feature) => feature.wrapReaders?.(runtime, wrapped) ?? wrapped, readers)
}

export function listCardClicks(runtime: Runtime): CardClicks[] {
  return features.flatMap((feature) => feature.clicks?.(runtime) ?? [])
}

export function listMiddleware(): Middleware[] {
  return features.flatMap((feature) => feature.middleware ?? [])
}

/** Adds the bot-only services to `context.services`, and returns the features' additions to message delivery. */
export function extendBot(context: ProcessContext): {
  senders: ChatSender[]
  wrapSender(sender: ChatSender): ChatSender
} {
  const extensions = features.flatMap((feature) => feature.extendBot?.(context) ?? [])
  for (const { services } of extensions) Object.assign(context.services, services)

  return {
    senders: extensions.flatMap(({ senders = [] }) => senders),
    wrapSender: (sender) => extensions.reduce((wrapped, { wrapSender }) => wrapSender?.(wrapped) ?? wrapped, sender),
  }
}

export type BotFeatures = Closable & { running: readonly RunningInBot[] }

export function startFeaturesInBot(context: ProcessContext): BotFeatures {
  return startAll((feature) => feature.startInBot?.(context))
}

export function startFeaturesInWorker(context: WorkerContext): Closable {
  return startAll((feature) => feature.startInWorker?.(context))
}

export function startFeaturesInWorkerProcess(context: ProcessContext): Closable {
  return startAll((feature) => feature.startInWorkerProcess?.(context))
}

/** Calls `start` for every feature. The returned `close` closes them one at a time, in the same order. */
function startAll<Started extends Running>(
  start: (feature: Feature) => Started | undefined,
): Closable & { running: Started[] } {
  const running = features.map(start).filter((started) => started !== undefined)

  return {
    running,
    async close() {
      for (const started of running) await started.close?.()
    },
  }
}
