import type { Identity } from '../../core/roles.ts'
import type { Rendered } from './render.ts'

/** Keeps the text of the mentions within the limit of a section. */
const maxMentions = 100

/** Undefined for anything but the id of a Slack user or user group. */
function formatMention(identity: Identity): string | undefined {
  const user = /^slack:([UW][A-Z0-9]+)$/.exec(identity)?.[1]
  if (user !== undefined) return `<@${user}>`

  const group = /^slack:group:(S[A-Z0-9]+)$/.exec(identity)?.[1]
  return group === undefined ? undefined : `<!subteam^${group}>`
}

/** Puts mentions before a rendered card. All other text of a card is escaped, so these are its only ones. */
export function withMentions(rendered: Rendered, identities: readonly Identity[] = []): Rendered {
  const mentions = identities.flatMap((identity) => formatMention(identity) ?? []).slice(0, maxMentions)
  if (mentions.length === 0) return rendered

  const line = mentions.join(' ')
  const text = `${line} ${rendered.text}`
  if (rendered.blocks.length === 0) return { ...rendered, text }

  return { ...rendered, text, blocks: [{ type: 'section', text: { type: 'mrkdwn', text: line } }, ...rendered.blocks] }
}
