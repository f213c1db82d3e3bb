/**
 * Provides access to the incidents in Redis, and to the chat channels in which they are posted.
 *
 * Each channel is an `IncidentChannel`, which includes the language and time zone for its messages. Other features use
 * the same list of channels for their own messages about a cluster.
 */

import type { Language } from '../../../core/language.ts'
import type { Target } from '../../../core/message.ts'
import { createRenderContext, type RenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'
import { IncidentService } from '../../../features/incidents/incident-service.ts'
import { IncidentStore } from '../../../features/incidents/incident-store.ts'
import { type Runtime, strings } from '../../runtime.ts'

/**
 * Returns the incident store, the incident service, and `posts`, a function that lists a cluster's channels. `lab` is
 * whether we are running against a simulated cluster.
 */
export function openIncidents(runtime: Runtime, lab: boolean) {
  const { access, outbox, audit } = runtime
  const store = new IncidentStore(runtime.queueRedis, runtime.prefix, runtime.recordCrypto)
  const posts = (cluster: string) => listChannels(runtime, cluster, { lab })

  const incidents = new IncidentService({
    store,
    outbox,
    posts,
    audit: audit.log.append,
    samePerson: (a, b) => access.samePerson(a, b),
    now: runtime.now,
  })
  return { store, posts, incidents }
}

/**
 * Returns the channels that receive a cluster's alerts. If no channels are configured, the lab posts to its own web
 * chat, and a real installation posts nowhere.
 */
function listChannels(runtime: Runtime, cluster: string, { lab }: { lab: boolean }): IncidentChannel[] {
  const { channels, clusters, oncall } = runtime.config
  const renderContextIn = (language: Language = 'en'): RenderContext =>
    createRenderContext(strings, runtime.access, { language, tz: oncall.tz })

  if (channels.length === 0 && lab) {
    const labChat: IncidentChannel = {
      target: 'web:general',
      // Use a getter because callers keep this object for the life of the process, and the lab's user can switch
      // languages.
      get renderContext(): RenderContext {
        return renderContextIn(runtime.labLanguage?.read())
      },
    }
    return [labChat]
  }

  // A channel without a `cluster` setting receives the alerts of all clusters.
  const listChannelsOf = (name: string) => channels.filter((channel) => (channel.cluster ?? name) === name)
  const listClustersIn = (target: Target): string[] =>
    clusters.map(({ name }) => name).filter((name) => listChannelsOf(name).some(({ post }) => post.includes(target)))
  return listChannelsOf(cluster).flatMap(({ post, language }) =>
    post.map((target) => ({ target, renderContext: renderContextIn(language), clusterNames: listClustersIn(target) })),
  )
}
