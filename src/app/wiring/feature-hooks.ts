/**
 * Calls one hook of all features and combines the results.
 *
 * The types of the combined services follow from the list of features. So if a service is declared and no feature creates it,
 * the compiler reports that where the services are put together.
 */
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { CardClicks } from '../../orders/events.ts'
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

/** The intersection of what one hook returns, over all features of a list that have this hook. */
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

/** Returns the replacements for `services` in a plan or job of this cluster. */
export function limitToCluster(cluster: string, services: MachineServices, context: ClusterContext): MachineServices {
  return Object.assign({}, ...features.map((feature) => feature.limitToCluster?.(cluster, services, context)))
}

export function wrapReaders(runtime: Runtime, readers: Clusters): Clusters {
  return features.reduce((wrapped, feature) => feature.wrapReaders?.(runtime, wrapped) ?? wrapped, readers)
}

export function listCardClicks(runtime: Runtime): CardClicks[] {
  return features.flatMap((feature) => feature.clicks?.(runtime) ?? [])
}

/** Adds the bot's own services to `context.services`, and returns what the features add to the delivery of cards. */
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
