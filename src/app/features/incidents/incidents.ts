/**
 * Opens the incidents in Redis, and finds the channels that they are posted to.
 *
 * An `IncidentChannel` is one such channel, with the language and time zone in which its cards are written. Other
 * features use the same list for their own messages about a cluster.
 */
import type { Language } from '../../../core/language.ts'
import { createRenderContext, type RenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'
import { IncidentService } from '../../../features/incidents/incident-service.ts'
import { IncidentStore } from '../../../features/incidents/incident-store.ts'
import { type Runtime, strings } from '../../runtime.ts'

export function openIncidents(runtime: Runtime, lab: boolean) {
  const { access, outbox, audit } = runtime
  const store = new IncidentStore(runtime.queueRedis, runtime.prefix, runtime.recordCrypto)
  const posts = (cluster: string) => listPosts(runtime, cluster, { lab })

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

/** Lists the channels of a cluster, each with its language. If none is configured, only the lab posts, to its own chat. */
function listPosts(runtime: Runtime, cluster: string, { lab }: { lab: boolean }): IncidentChannel[] {
  const { channels, oncall } = runtime.config
  const renderContextIn = (language: Language = 'en'): RenderContext =>
    createRenderContext(strings, runtime.access, { language, tz: oncall.tz })

  if (channels.length === 0 && lab) {
    const labChat: IncidentChannel = {
      target: 'web:general',
      // Posts are kept for the life of a process, and the person in the lab can change their language.
      get renderContext(): RenderContext {
        return renderContextIn(runtime.labLanguage?.read())
      },
    }
    return [labChat]
  }

  return channels
    .filter((channel) => (channel.cluster ?? cluster) === cluster)
    .flatMap(({ post, language }) => post.map((target) => ({ target, renderContext: renderContextIn(language) })))
}
