/**
 * Quorum's Home tab in Slack, which shows each cluster's status, what is waiting for the user, and the open incidents.
 *
 * The tab is a snapshot for one user, published when they open or refresh it. It's read-only: each entry links to its
 * chat card, which shows the full plan or incident with its buttons. A view can have at most 100 blocks, so the
 * summaries come first, and we only add a cluster's details if they still fit.
 */
import type { App, BlockAction } from '@slack/bolt'
import type { HomeView, KnownBlock, SectionBlock } from '@slack/types'
import { andMore } from '../../core/cards/name-list.ts'
import { interpolate, type Language } from '../../core/language.ts'
import type { Log } from '../../core/log.ts'
import { iconOf, type Message, type Table } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { arrangeTable, type Cell } from '../../core/table.ts'
import { steadyNow } from '../../core/time.ts'
import { AnswerCache } from '../answer-cache.ts'
import { type CardStyle, isShellField } from '../cards.ts'
import { cellText, isDetail, labelledCells, writeFirst } from '../marks.ts'
import { translate } from '../texts.ts'
import { mrkdwn, section, smallText, TextBudget } from './budget.ts'
import type { SlackClients } from './clients.ts'
import { detailBlocks, fieldBlocks } from './fields.ts'
import { fetchPermalink, identityOf } from './location.ts'
import { cutEscaped, plainText } from './texts.ts'

/** An item that needs the user's attention or decision. They act on it on its card, not in the tab. */
export interface HomeEntry {
  message: Pick<Message, 'title' | 'state' | 'text' | 'incidentState' | 'countdownEndsAt'>
  /** The location of the item's card in Slack, if it has one there. */
  posted?: string | undefined
}

/** The content that one user is allowed to see. */
export interface HomeContent {
  /** The output of the `status` command for each cluster. */
  clusters: { name: string; status: Message }[]
  waiting: HomeEntry[]
  /** Omitted if the user's role may not see incidents. */
  incidents?: HomeEntry[] | undefined
}

export interface HomePage {
  /** The tab's language and, for a simulated cluster, the label that says so. */
  look: CardStyle
  /** When the oldest part of the content was read, formatted with `timestampMarkup`. */
  updated: string
  content: HomeContent | 'no-role' | 'unreadable'
}

export type ReadHome = (person: { identity: Identity; locales: string[] }) => Promise<HomePage>

/** Size limits. Slack allows at most 100 blocks in a view (docs.slack.dev/reference/views). */
const limits = {
  blocks: 100,
  clusters: 20,
  entries: 10,
  header: 150,
  title: 250,
  text: 1000,
  section: 3000,
  button: 75,
}
const refreshAction = 'home-refresh'
const linkFreshMs = 60 * 60_000

/** Renders the Home tab. `links` maps each card's location (`posted`) to its URL. */
export function homeView({ look, updated, content }: HomePage, links: ReadonlyMap<string, string>): HomeView {
  const { language, simulated } = look
  const refresh = plainText(translate('refresh', [language]), limits.button)
  const footer: KnownBlock[] = [
    smallText(cutEscaped(interpolate(translate('updated', [language]), { time: updated }), limits.text)),
    { type: 'actions', elements: [{ type: 'button', action_id: refreshAction, text: refresh }] },
  ]
  if (simulated !== undefined) footer.push(smallText(`*${simulated}*`))

  if (typeof content === 'string') {
    const reason = translate(content === 'no-role' ? 'homeNoRole' : 'homeUnreadable', [language])
    return { type: 'home', blocks: [section(reason), ...footer] }
  }

  // The summaries: one for each cluster, followed by what waits for the user and the open incidents.
  const clusters = content.clusters.slice(0, limits.clusters)
  const blocks = clusters.map(({ name, status }) => clusterSummaryBlock(name, status, content.clusters.length))
  if (clusters.length < content.clusters.length) {
    blocks.push(section(andMore(content.clusters.length - clusters.length, language)))
  }

  blocks.push(header(translate('waitsForYou', [language])), ...entryBlocks(content.waiting, links, language))
  if (content.incidents) {
    blocks.push(header(translate('openIncidents', [language])), ...entryBlocks(content.incidents, links, language))
  }

  const budget = new TextBudget()
  for (const { name, status } of clusters) {
    const details = clusterBlocks(name, status, language, budget)
    if (blocks.length + details.length + footer.length <= limits.blocks) blocks.push(...details)
  }
  return { type: 'home', blocks: [...blocks, ...footer] }
}

const header = (text: string): KnownBlock => ({ type: 'header', text: plainText(text, limits.header) })

function summaryBlock(message: HomeEntry['message']): SectionBlock {
  const { title, text } = message
  // Replace asterisks with a look-alike, because they would end the bold title.
  const titleLine = `*${cutEscaped(`${iconOf(message)} ${title.replaceAll('*', '∗')}`, limits.title)}*`
  return { type: 'section', text: mrkdwn(text ? `${titleLine}\n${cutEscaped(text, limits.text)}` : titleLine) }
}

function clusterSummaryBlock(
  name: string,
  { title, state, text, error, actions }: Message,
  clusterCount: number,
): KnownBlock {
  const needsName = clusterCount > 1 && !title.includes(name)

  // A button needs a card, so for an urgent action we show the command to type instead.
  const urgent = actions?.find(({ style }) => style === 'danger')
  const clusterArgument = clusterCount > 1 ? ` cluster:${name}` : ''
  const urgentLine = urgent && `${urgent.label}: \`/pve ${urgent.line}${clusterArgument}\``

  const lines = [text, urgentLine, error?.says].filter(Boolean)
  return summaryBlock({ title: needsName ? `${name}: ${title}` : title, state, text: lines.join('\n') })
}

function entryBlocks(entries: HomeEntry[], links: ReadonlyMap<string, string>, language: Language): KnownBlock[] {
  if (entries.length === 0) return [section(translate('none', [language]))]

  const blocks: KnownBlock[] = entries.slice(0, limits.entries).map(({ message, posted = '' }, index) => {
    const block = summaryBlock(message)
    const url = links.get(posted)
    const text = plainText(translate('open', [language]), limits.button)
    if (url !== undefined) block.accessory = { type: 'button', action_id: `home-open-${index}`, text, url }
    return block
  })
  if (blocks.length < entries.length) blocks.push(section(andMore(entries.length - blocks.length, language)))
  return blocks
}

function clusterBlocks(name: string, status: Message, language: Language, budget: TextBudget): KnownBlock[] {
  const fields = (status.fields ?? []).filter((field) => !isShellField(field))
  const mainFields = fields.filter((field) => !isDetail(field))

  const blocks: KnownBlock[] = fieldBlocks(mainFields, language, budget)
  if (status.table?.rows.length) blocks.push(rowsBlock(status.table, language))
  blocks.push(...detailBlocks(fields.filter(isDetail), language, budget))

  return blocks.length === 0 ? [] : [header(interpolate(translate('clusterNamed', [language]), { name })), ...blocks]
}

/** Renders a table as lines of text, which can wrap on a phone. */
function rowsBlock(table: Table, language: Language): KnownBlock {
  const { columns, rows } = arrangeTable(table)
  const writeRow = ([first, ...others]: Cell[]): string => {
    const values = labelledCells(columns.slice(1), others).join(' · ')
    return `*${cutEscaped(first ? cellText(first) : '–', limits.title)}*\n${cutEscaped(values, limits.text)}`
  }
  return section(writeFirst(rows, writeRow, limits.section, language).text)
}

/** Publishes a user's Home tab whenever they open or refresh it. An app without that tab never gets the event. */
export function listenToHome(app: App, readHome: ReadHome, { main, health, membership }: SlackClients, log: Log): void {
  const onError = ({ message }: Error) => log.warn({ error: message }, 'Slack gives no link to a card')
  const linkCache = new AnswerCache<string | undefined>({ freshMs: linkFreshMs, now: steadyNow, onError })

  async function findLinks({ content }: HomePage): Promise<Map<string, string>> {
    const links = new Map<string, string>()
    if (typeof content === 'string') return links

    const shownEntries = [content.waiting, content.incidents ?? []].flatMap((entries) =>
      entries.slice(0, limits.entries),
    )
    const lookups = shownEntries.map(async ({ posted }) => {
      const url = posted && (await linkCache.get(posted, () => fetchPermalink(posted, main)))
      if (url) links.set(posted, url)
    })
    await Promise.all(lookups)
    return links
  }

  async function publish(user: string): Promise<void> {
    const page = await readHome({ identity: identityOf(user), locales: await membership.localesOf(user) })
    const view = homeView(page, await findLinks(page))
    await health.watch('views.publish', undefined, () => main.views.publish({ user_id: user, view }))
  }

  app.event('app_home_opened', async ({ event }) => {
    if (event.tab === 'home') await publish(event.user)
  })
  // There is no `ack` here, because `listenToButtons` acknowledges every click.
  app.action<BlockAction>(refreshAction, ({ body }) => publish(body.user.id))
}
