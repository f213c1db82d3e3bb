/**
 * The web chat's sidebar, which becomes a drawer on narrow screens. If sign-in is disabled, it also lets the user
 * choose which identity to speak as.
 *
 * "Adding" a channel only navigates to it, because a channel exists as soon as something is posted in it.
 */
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type Course, courseKind } from './hooks/use-course.ts'
import type { ChannelMark } from './hooks/use-unread.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import { hrefOf, isDirect } from './route.ts'
import { labPeople, type Settings, type Theme } from './settings.ts'

interface SidebarProps {
  settings: Settings
  change: (change: Partial<Settings>) => void
  channel: string
  channels: readonly ChannelMark[]
  course: Course | undefined
  /** The element that shows who is signed in. It replaces the user selector, and is `undefined` without sign-in. */
  session: VNode | undefined
  /** Whether the drawer is open on a narrow screen. */
  open: boolean
  onClose: () => void
}

/** Renders the channel list, the current user, and the language and theme settings. */
export function Sidebar({ settings, change, channel, channels, course, session, open, onClose }: SidebarProps): VNode {
  const { strings } = usePage()
  const aside = useRef<HTMLElement>(null)
  useEffect(() => {
    if (open) aside.current?.querySelector<HTMLElement>('[aria-current]')?.focus()
  }, [open])
  const closeOnEscape = (event: KeyboardEvent) => event.key === 'Escape' && onClose()
  return html`<aside class="sidebar" id="sidebar" ref=${aside} onKeyDown=${closeOnEscape}>
    <div class="brand">
      <img src="./page/icon.svg" alt="" width="20" height="20" /><strong>Quorum</strong>
      <button type="button" class="icon-button close" aria-label=${strings.close} onClick=${onClose}><${Icon} name="close" /></button>
    </div>
    ${courseKind !== 'class' && html`<${Channels} open=${channel} channels=${channels} onClose=${onClose} />`}
    ${course && html`<${course.parts.Links} member=${course} onClose=${onClose} />`}
    <div class="preferences">
      ${session ?? html`<${UserSelector} user=${settings.user} onChange=${(user: string) => change({ user })} />`}
      <${Segments} label=${strings.language} value=${settings.language} onChange=${(language: 'en' | 'es') => change({ language })}
        options=${[{ value: 'en', label: 'English' }, { value: 'es', label: 'Español' }]} />
      <${Segments} label=${strings.theme} value=${settings.theme} onChange=${(theme: Theme) => change({ theme })}
        options=${[{ value: 'system', label: strings.system }, { value: 'light', label: strings.light }, { value: 'dark', label: strings.dark }]} />
    </div>
  </aside>`
}

interface ChannelsProps {
  /** The name of the open channel. */
  open: string
  channels: readonly ChannelMark[]
  onClose: () => void
}

function Channels({ open, channels, onClose }: ChannelsProps): VNode {
  const { strings } = usePage()
  const [name, setName] = useState('')
  const add = (event: Event) => {
    event.preventDefault()
    const channel = name
      .trim()
      .replace(/^[#@]+/, '')
      .replace(/\s+/g, '-')
    if (channel === '') return
    setName('')
    location.hash = hrefOf(channel)
    onClose()
  }
  // With sign-in, the server only lists the user's own direct messages. They come first, because alerts arrive there.
  const direct = channels.filter(({ name }) => isDirect(name))
  const renderLink = ({ name, unread }: ChannelMark) =>
    html`<li key=${name}>
      <a href=${hrefOf(name)} class=${unread ? 'has-unread' : ''} aria-current=${name === open ? 'page' : undefined} onClick=${onClose}>
        <${ChannelName} name=${name} />
        ${unread && html`<span class="unread"><span class="unseen">${strings.unread}</span></span>`}
      </a>
    </li>`
  return html`<nav class="channels" aria-label=${strings.channels}>
    ${direct.length > 0 && html`<ul class="direct">${direct.map(renderLink)}</ul>`}
    <h2>${strings.channels}</h2>
    <ul>${channels.filter(({ name }) => !isDirect(name)).map(renderLink)}</ul>
    <form class="new-channel" onSubmit=${add}>
      <input type="text" value=${name} maxlength="64" placeholder=${strings.newChannel} aria-label=${strings.newChannel}
        onInput=${(event: Event) => setName((event.currentTarget as HTMLInputElement).value)} />
      ${name.trim() !== '' && html`<button type="submit" class="button">${strings.add}</button>`}
    </form>
  </nav>`
}

/** Shows a channel as `# general`, and the user's direct messages as `@ Direct messages`. */
export function ChannelName({ name }: { name: string }): VNode {
  const { strings } = usePage()
  const [sign, label] = isDirect(name) ? ['@', strings.directMessages] : ['#', name]
  return html`<span class="hash" aria-hidden="true">${sign}</span><span class="channel-name">${label}</span>`
}

/** Lets the user speak as one of the lab's predefined users, or under a custom name. */
function UserSelector({ user, onChange }: { user: string; onChange: (user: string) => void }): VNode {
  const { strings } = usePage()
  const [hasCustomName, setHasCustomName] = useState(!labPeople.includes(user))
  const choose = (event: Event) => {
    const { value } = event.currentTarget as HTMLSelectElement
    setHasCustomName(value === '')
    if (value !== '') onChange(value)
  }
  const handleNameInput = (event: Event) => {
    const typed = (event.currentTarget as HTMLInputElement).value.trim()
    if (typed !== '') onChange(typed)
  }
  return html`<div class="person">
    <label for="person">${strings.speakAs}</label>
    <select id="person" value=${hasCustomName ? '' : user} onChange=${choose}>
      ${labPeople.map((person) => html`<option value=${person} selected=${!hasCustomName && person === user}>${person}</option>`)}
      <option value="" selected=${hasCustomName}>${strings.otherName}</option>
    </select>
    ${hasCustomName && html`<input type="text" class="other-name" aria-label=${strings.name} placeholder=${strings.name} maxlength="64" defaultValue=${labPeople.includes(user) ? '' : user} onInput=${handleNameInput} />`}
  </div>`
}

interface SegmentsProps {
  label: string
  value: string
  options: { value: string; label: string }[]
  onChange: (value: string) => void
}

/** A segmented control: a row of buttons of which one is selected. */
export function Segments({ label, value, options, onChange }: SegmentsProps): VNode {
  return html`<div class="segments" role="group" aria-label=${label}>
    <span class="segments-label" aria-hidden="true">${label}</span>
    <div>${options.map(
      (option) =>
        html`<button type="button" aria-pressed=${option.value === value} onClick=${() => onChange(option.value)}>${option.label}</button>`,
    )}</div>
  </div>`
}
