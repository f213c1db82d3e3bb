/**
 * Stores the web chat's preferences in localStorage. Every setting has a default, so the page also works if storage is
 * blocked or empty.
 */
import { useEffect, useState } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'

export type Theme = 'system' | 'light' | 'dark'

export interface Settings {
  user: string
  /** The channel that was last open. */
  channel: string
  /** For each channel that has been opened, the post time (ISO 8601) of the newest message that the user saw. */
  read: Record<string, string>
  /** Set when the page is first used in this browser. Messages up to this time never count as unread. */
  since?: string | undefined
  /** Whether the cluster panel is shown next to the chat. */
  cluster: boolean
  language: Language
  theme: Theme
  /** The messages that the user has sent, oldest first. */
  history: string[]
  /** The `startedAt` of the lab run in which the user ended the tour. A new run offers the tour again. */
  tourEndedIn?: number | undefined
  /** The tour's progress in a channel and lab run, for when the page hasn't loaded the messages that show it. */
  tourDone?: { run: string; stepCount: number } | undefined
}

/** The users in the "Speak as" selector. The lab (Quorum with a simulated cluster) gives each of them a role. */
export const labPeople: readonly string[] = ['viewer', 'operator', 'admin', 'student']

const storageKey = 'quorum'
const maxHistoryLength = 100

export function useSettings(): [Settings, (change: Partial<Settings>) => void] {
  const [settings, setSettings] = useState(loadSettings)
  useEffect(() => saveSettings(settings), [settings])
  return [settings, (change) => setSettings((previous) => ({ ...previous, ...change }))]
}

/** Returns the history with `line` appended, unless it repeats the last entry. */
export function remember(history: string[], line: string): string[] {
  return history.at(-1) === line ? history : [...history, line].slice(-maxHistoryLength)
}

function loadSettings(): Settings {
  const stored = parseStored()
  return {
    user: stored.user || 'admin',
    channel: stored.channel || 'general',
    read: stored.read ?? {},
    since: stored.since || undefined,
    cluster: stored.cluster ?? true,
    language: takeLanguageFromUrl() ?? stored.language ?? browserLanguage(),
    theme: stored.theme ?? 'system',
    history: stored.history ?? [],
    tourEndedIn: stored.tourEndedIn,
    tourDone: stored.tourDone,
  }
}

/** Returns the stored settings, or an empty object if storage is blocked or doesn't contain a JSON object. */
function parseStored(): Partial<Settings> {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(storageKey) ?? '{}')
    return typeof stored === 'object' && stored !== null ? stored : {}
  } catch {
    return {}
  }
}

function saveSettings(settings: Settings): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify(settings))
  } catch {
    // Storage is blocked or full. The page works without it.
  }
}

/** Returns the `?language=` parameter that the class's join page passes, and removes it from the URL. */
function takeLanguageFromUrl(): Language | undefined {
  const language = new URLSearchParams(location.search).get('language')
  if (language !== 'en' && language !== 'es') return undefined
  history.replaceState(null, '', location.pathname + location.hash)
  return language
}

/** Returns whichever of English and Spanish comes first in the browser's preferences. Defaults to English. */
function browserLanguage(): Language {
  return navigator.languages
    .find((tag) => /^(es|en)\b/i.test(tag))
    ?.toLowerCase()
    .startsWith('es')
    ? 'es'
    : 'en'
}
