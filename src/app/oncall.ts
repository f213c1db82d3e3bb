/** Connects the on-call feature to a process: who is notified of incidents, the external pager, and the heartbeat. */
import type { Config } from '../config.ts'
import { repeat } from '../core/repeat.ts'
import type { Identity } from '../core/roles.ts'
import { RedisPreferences } from '../engine/messaging/preferences.ts'
import { createReader } from '../features/incidents/cards/incident-lines.ts'
import type { Incidents } from '../features/incidents/incidents.ts'
import { Heartbeat, sendHeartbeat } from '../features/incidents/oncall/heartbeat.ts'
import { OncallNotifier } from '../features/incidents/oncall/oncall-notifier.ts'
import { OncallStore } from '../features/incidents/oncall/oncall-store.ts'
import { PagerSync } from '../features/incidents/oncall/pager-sync.ts'
import { pagerClient } from '../features/incidents/oncall/pagerduty.ts'
import { readOncallContext } from '../features/incidents/oncall/paging.ts'
import type { openIncidents } from './incidents.ts'
import type { Runtime } from './runtime.ts'
import { words } from './runtime.ts'
import { openEventLog } from './watch.ts'

/** Opens the store of shift swaps and maintenance windows. */
export const openOncall = ({ config, queueRedis, prefix, seal, audit, now, team }: Runtime): OncallStore =>
  new OncallStore({ redis: queueRedis, prefix, seal, plan: config.oncall, team, audit: audit.log.append, now })

const notifyEveryMs = 1000

/** Starts on-call notifications, the pager and the heartbeat. Every worker runs them. */
export function startOncall(
  runtime: Runtime,
  { incidents, posts }: Pick<ReturnType<typeof openIncidents>, 'incidents' | 'posts'>,
): { close(): Promise<void> } {
  const { config, log } = runtime
  const oncall = openOncall(runtime)
  const pager = openPager(runtime, incidents, oncall)

  const notifier = new OncallNotifier({
    ...runtime,
    redis: runtime.queueRedis,
    incidents,
    oncall,
    posts,
    accountsOf: (person) => accountsOf(config, person),
    readerOf: createReaderLookup(runtime),
    updatePager: pager && ((incident, context) => pager.update(incident, context)),
  })

  const heartbeat = openHeartbeat(runtime)

  const stop = new AbortController()
  const { signal } = stop
  const loops = [
    repeat(() => notifier.notify(), {
      everyMs: notifyEveryMs,
      signal,
      onError: (err) => log.error({ err }, 'people on call could not be notified'),
    }),
  ]
  if (heartbeat) {
    // Only the message is logged: other parts of the error can contain the URL, which is a secret.
    const onError = ({ message }: Error) => log.warn({ error: message }, 'the heartbeat could not be sent')
    loops.push(repeat(() => heartbeat.sendIfDue(), { everyMs: heartbeat.checkEveryMs, signal, onError }))
  }

  return {
    async close() {
      stop.abort()
      await Promise.all([...loops, pager?.close()])
    },
  }
}

/** Direct messages use the language that the person has set by command, else the configured one. */
function createReaderLookup({ config, access, queueRedis, prefix }: Runtime) {
  const preferences = new RedisPreferences(queueRedis, prefix, access)
  return async (person: string, account: Identity) => {
    const configured = config.people.find(({ name }) => name === person)
    const language = (await preferences.language(account)) ?? configured?.language ?? 'en'
    return createReader(words, access, { language, tz: configured?.tz ?? config.oncall.tz })
  }
}

/** A person's accounts on the platforms that are configured. The rotation can also name an account that has no person. */
export function accountsOf({ chat, people }: Config, person: string): readonly Identity[] {
  const configured = people.find(({ name, ids }) => name === person || ids.includes(person))
  const isAccount = person.includes(':')
  const ids = configured?.ids ?? (isAccount ? [person] : [])
  return ids.filter((id) => chat[id.split(':')[0] as keyof typeof chat] !== undefined)
}

function openPager(runtime: Runtime, incidents: Incidents, oncall: OncallStore): PagerSync | undefined {
  const { pager, tz } = runtime.config.oncall
  if (!pager?.key) return undefined

  return new PagerSync({
    ...runtime,
    redis: runtime.queueRedis,
    incidents,
    context: () => readOncallContext(oncall),
    send: pagerClient({ url: pager.url, key: pager.key }),
    reader: createReader(words, runtime.access, { language: 'en', tz }),
  })
}

function openHeartbeat(runtime: Runtime): Heartbeat | undefined {
  const { config, queueRedis, prefix, outbox, cards } = runtime
  const url = config.heartbeat?.url
  if (!config.heartbeat || !url) return undefined

  const logs = config.clusters.map(({ name: cluster, pollMs }) => ({
    pollMs,
    log: openEventLog(runtime, cluster),
  }))
  return new Heartbeat({
    redis: queueRedis,
    prefix,
    outbox,
    cards,
    everyMs: config.heartbeat.everyMs,
    watched: () => Promise.all(logs.map(async ({ log, pollMs }) => ({ polledAt: await log.lastPolledAt(), pollMs }))),
    send: () => sendHeartbeat(url),
    now: Date.now,
  })
}
