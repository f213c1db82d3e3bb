/**
 * Draws the messages of the web chat with Preact: the lines that people type, and Quorum's cards.
 *
 * A card has a title and a state, and any of these parts: text, fields, progress, a table, a log, a picture, files, an
 * error, and buttons or a form. The same data is rendered for Slack and Discord elsewhere.
 */
import type { VNode } from 'preact'
import { shortJobId } from '../../../core/job-id.ts'
import { type Action, appearanceOf, forPeople, type Message, type State } from '../../../core/message.ts'
import { Bar, percentText } from './bar.ts'
import { ErrorPart } from './error-part.ts'
import { FieldsPart } from './fields-part.ts'
import { FilePart } from './file-part.ts'
import { FormPart } from './form-part.ts'
import { type Clicks, useClicks } from './hooks/use-clicks.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { useButtonClass } from './newest-step.ts'
import { usePage } from './page-context.ts'
import { Command, RichText } from './rich-text.ts'
import { hrefOf } from './route.ts'
import { TablePart } from './table-part.ts'
import type { Thread as ThreadOf } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

/** A channel shows only the newest replies of a longer thread, with a link to all of them. */
const maxUnfoldedReplies = 3
const foldedReplyCount = 2

/** A message with its replies; `isOpen` shows all of them. */
export function Thread({ card, replies, isEcho, isOpen }: ThreadOf & { isOpen: boolean }): VNode {
  const { strings, channel } = usePage()
  const showsAllReplies = isOpen || replies.length <= maxUnfoldedReplies
  const newest = showsAllReplies ? replies : replies.slice(-foldedReplyCount)
  // An open form, a running job and the newest buttons stay in sight above their own replies.
  const newestWithButtons = replies.findLast(({ message }) => message.actions?.length)
  const shown = replies.filter(
    (reply) =>
      newest.includes(reply) ||
      reply === newestWithButtons ||
      reply.message.actions?.some(({ id }) => id === 'cancel' || id === 'form.cancel'),
  )
  // A click on a reply is answered in the same thread, which frees its buttons.
  const renderReply = (listed: ChatMessage) =>
    html`<li key=${listed.id}><${Entry} listed=${listed} replies=${replies.length} /></li>`
  return html`<li class="thread">
    <${Entry} listed=${card} replies=${replies.length} isEcho=${isEcho} />
    ${!showsAllReplies && html`<a class="all-replies" href=${hrefOf(channel, getThreadAddress(card))}>${strings.allReplies(replies.length)}<${Icon} name="chevron" /></a>`}
    ${shown.length > 0 && html`<ol class="replies">${shown.map(renderReply)}</ol>`}
  </li>`
}

/** The name of a thread in the page's address: the id of its incident, or of its first message. */
const getThreadAddress = ({ id, message }: ChatMessage): string => message.incident ?? id

interface EntryProps {
  listed: ChatMessage
  replies: number
  isEcho?: boolean
}

function Entry({ listed, replies, isEcho }: EntryProps): VNode {
  return listed.author === 'quorum'
    ? html`<${Card} listed=${listed} replies=${replies} isEcho=${isEcho} />`
    : html`<${TypedLine} listed=${listed} />`
}

/** What a person typed. */
function TypedLine({ listed }: { listed: ChatMessage }): VNode {
  const { studentName } = usePage()
  return html`<article class="said" data-id=${listed.id}>
    <span class="who">${studentName ?? listed.authorName ?? listed.author.replace(/^web:/, '')}</span><span class="typed">${listed.message.title}</span>
    <${Time} listed=${listed} />
  </article>`
}

/** These states are shown in words next to the title. The others only have an icon, and words for screen readers. */
const labelledStates: ReadonlySet<State> = new Set(['queued', 'running', 'waiting', 'stale'])

function Card({ listed, replies, isEcho }: EntryProps): VNode {
  const { strings } = usePage()
  const clicks = useClicks(listed, replies)
  const shown = withoutFieldFaults(listed.message)
  const message = forPeople(isEcho ? withFaultAsTitle(shown) : shown)
  const appearance = appearanceOf(message)
  const isOffer = appearance === 'offer'
  const state = strings.states[isOffer ? 'info' : message.state]
  return html`<article class="card state-${appearance}" data-id=${listed.id} data-revision=${listed.revision} data-lesson=${message.lesson}>
    <header class="card-head">
      <${Icon} name=${isOffer ? 'unknown' : appearance} />
      <h2>${message.title}</h2>
      <span class="aside"><span class=${labelledStates.has(message.state) ? 'state' : 'unseen'}>${state}</span><${Time} listed=${listed} /></span>
    </header>
    ${listed.onlyTo && html`<p class="marks">${strings.onlyYou}</p>`}
    <${Parts} message=${message} />
    <${CardActions} listed=${listed} clicks=${clicks} />
    <${Footer} message=${message} />
  </article>`
}

/** An error that the form shows at its fields is not repeated above it. */
function withoutFieldFaults(message: Message): Message {
  const { error, ...rest } = message
  const names = Object.keys(error?.fields ?? {})
  const isInForm = (name: string) => message.form?.fields.some((field) => field.name === name)
  return names.length > 0 && names.every(isInForm) ? rest : message
}

/** A title shows neither line breaks nor commands, so further lines stay below it. */
function withFaultAsTitle(message: Message): Message {
  const { error } = message
  if (!error) return message

  const [title = '', ...details] = error.says.split('\n')
  return { ...message, title, error: details.length > 0 ? { ...error, says: details.join('\n') } : error }
}

/** Longer fields follow after the table. */
const maxShortFieldLength = 200

function Parts({ message }: { message: Message }): VNode {
  const { text, quote, fields = [], table, progress, log, image, files, error } = message
  const hasHintButton = message.actions?.some(({ label }) => label === error?.hint)
  const details = fields.filter(({ weight }) => weight === 'detail')
  const mainFields = fields.filter(({ weight }) => weight !== 'detail')
  const longFields = table ? mainFields.filter(({ value }) => value.length > maxShortFieldLength) : []
  // Bars come first, so that they stand side by side.
  const shortFields = mainFields
    .filter((field) => !longFields.includes(field))
    .sort((a, b) => Number('percent' in b) - Number('percent' in a))
  return html`
    ${text && html`<${RichText} text=${text} />`}
    ${quote && html`<p class="text quote">${quote}</p>`}
    <${FieldsPart} fields=${shortFields} />
    ${progress && html`<${ProgressPart} progress=${progress} title=${message.title} />`}
    ${table && html`<${TablePart} table=${table} />`}
    <${FieldsPart} fields=${longFields} />
    <${FieldsPart} fields=${details} kind="details" />
    ${log?.length ? html`<${Log} lines=${log} />` : null}
    ${image && html`<${Picture} image=${image} />`}
    ${files?.map((file) => html`<${FilePart} key=${file.name} file=${file} />`)}
    ${error && html`<${ErrorPart} error=${hasHintButton ? { ...error, hint: '' } : error} title=${message.title} />`}`
}

function CardActions({ listed, clicks }: { listed: ChatMessage; clicks: Clicks }): VNode {
  const { form, actions, error } = forPeople(listed.message)
  const getButtonClass = useButtonClass(listed.id)
  const renderButton = (action: Action) =>
    html`<button type="button" class=${getButtonClass(action)} disabled=${clicks.isSent(action.id)} onClick=${() => clicks.click(action.id)}>${action.label}</button>`

  return html`
    ${form && html`<${FormPart} key=${form.id} form=${form} actions=${actions ?? []} faults=${error?.fields} clicks=${clicks} getButtonClass=${getButtonClass} />`}
    ${actions?.length && !form ? html`<div class="actions">${actions.map(renderButton)}</div>` : null}
    ${clicks.fault && html`<${ErrorPart} error=${clicks.fault} alert=${true} />`}`
}

/** Without a percent the bar shows the finished steps. */
function ProgressPart({ progress, title }: { progress: NonNullable<Message['progress']>; title: string }): VNode {
  const { strings, language } = usePage()
  const { step, of, label, percent } = progress
  const stepsDone = of > 0 ? ((step - 1) / of) * 100 : 0
  const steps = strings.step(step, of)
  const done = percentText(percent, language)
  return html`<div class="progress">
    <div class="progress-words">
      <span>${steps}${label ? html` · <span class="label">${label}</span>` : ''}</span><span class="percent">${done}</span>
    </div>
    <${Bar} label=${title} percent=${percent} drawn=${percent ?? stepsDone} text=${[steps, label, done].filter(Boolean).join(', ')} />
  </div>`
}

function Log({ lines }: { lines: string[] }): VNode {
  const { strings } = usePage()
  return html`<pre class="log" role="group" aria-label=${strings.log} tabindex="0">${lines.join('\n')}</pre>`
}

/** Pictures from elsewhere are not loaded; the Content-Security-Policy would block them too. */
function Picture({ image }: { image: { alt: string; url: string } }): VNode {
  const isOwnUrl = /^\/(?!\/)|^data:image\//.test(image.url)
  return isOwnUrl
    ? html`<img class="picture" src=${image.url} alt=${image.alt} />`
    : html`<p class="text">${image.alt}</p>`
}

/** Who asked with which line, and the job or incident that the card is about. */
function Footer({ message }: { message: Message }): VNode | null {
  const { strings, studentName } = usePage()
  const { request, thread, state, job, incident } = message
  const isDone = state === 'ok' || state === 'info'
  const hasReference = !thread && (incident || (job && !isDone))
  if (!request && !hasReference) return null

  const showLine = incident ? `incident show ${incident}` : `job show ${job}`
  return html`<footer class="marks">
    ${request && html`<span class="request">${strings.requestedBy(studentName ?? request.by)} <${Command} text=${request.line} /></span>`}
    ${hasReference && html`<span>${incident ? strings.incident : strings.job} <${Command} text=${showLine} label=${incident ?? shortJobId(job!)} /></span>`}
  </footer>`
}

/** When the message was posted, as a link to it. */
function Time({ listed }: { listed: ChatMessage }): VNode | null {
  const { language, channel, isReadOnly } = usePage()
  const date = new Date(listed.at ?? Number.NaN)
  if (Number.isNaN(date.getTime())) return null
  const time = date.toLocaleTimeString(language, { hour: 'numeric', minute: '2-digit' })
  const href = isReadOnly ? undefined : hrefOf(channel, listed.threadId ?? getThreadAddress(listed))
  return html`<a class="time" href=${href} title=${date.toLocaleString(language)}><time datetime=${listed.at}>${time}</time></a>`
}
