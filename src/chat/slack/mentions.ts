/** Adds the mentions that make a Slack message notify users or user groups. */
import type { Identity } from '../../core/roles.ts'
import type { Rendered } from './render.ts'

/** Keeps the mentions within the length limit of a section block. */
const maxMentions = 100

/** Returns the mention markup for a Slack user or user group, or `undefined` for any other identity. */
function formatMention(identity: Identity): string | undefined {
  const user = /^slack:([UW][A-Z0-9]+)$/.exec(identity)?.[1]
  if (user !== undefined) return `<@${user}>`

  const group = /^slack:group:(S[A-Z0-9]+)$/.exec(identity)?.[1]
  return group === undefined ? undefined : `<!subteam^${group}>`
}

/** Puts mentions at the top of a rendered card. All its other text is escaped, so it can't contain any others. */
export function withMentions(rendered: Rendered, identities: readonly Identity[] = []): Rendered {
  const mentions = identities.flatMap((identity) => formatMention(identity) ?? []).slice(0, maxMentions)
  if (mentions.length === 0) return rendered

  const mentionText = mentions.join(' ')
  const text = `${mentionText} ${rendered.text}`
  if (rendered.blocks.length === 0) return { ...rendered, text }

  return {
    ...rendered,
    text,
    blocks: [{ type: 'section', text: { type: 'mrkdwn', text: mentionText } }, ...rendered.blocks],
  }
}
