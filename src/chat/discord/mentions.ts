import { ComponentType } from 'discord.js'
import type { Identity } from '../../core/roles.ts'
import type { Drawing } from './drawings.ts'

/** Together with a title, so many fit into the 2000 characters of a message. */
const maxMentions = 50

interface MessageBody {
  content?: string
  components?: readonly object[]
}

function readIds(identities: readonly Identity[]): { users: string[]; roles: string[] } {
  const listed = identities.slice(0, maxMentions)
  return {
    users: listed.flatMap((identity) => /^discord:(\d+)$/.exec(identity)?.[1] ?? []),
    roles: listed.flatMap((identity) => /^discord:role:(\d+)$/.exec(identity)?.[1] ?? []),
  }
}

/** Shows mentions of users and roles in a drawing. They notify nobody. */
export function showMentions(drawing: Drawing<object>, identities: readonly Identity[] = []): Drawing<object> {
  const { users, roles } = readIds(identities)
  const line = [...users.map((id) => `<@${id}>`), ...roles.map((id) => `<@&${id}>`)].join(' ')
  if (line === '') return drawing

  const { content, components = [] } = drawing.body as MessageBody
  if (content !== undefined) return { ...drawing, body: { ...drawing.body, content: `${line} ${content}` } }

  // The first component has the mark by which the message is found again, so the mentions follow the card.
  const display = { type: ComponentType.TextDisplay, content: line }
  return { ...drawing, body: { ...drawing.body, components: [...components, display] } }
}

/** Shows mentions that notify. `allowed_mentions` lists exactly these, so no other text of the message notifies anybody. */
export function withMentions(drawing: Drawing<object>, identities: readonly Identity[] = []): Drawing<object> {
  if (identities.length === 0) return drawing

  const { body } = showMentions(drawing, identities)
  return { ...drawing, body: { ...body, allowed_mentions: { parse: [], ...readIds(identities) } } }
}
