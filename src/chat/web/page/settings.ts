/**
 * Keeps the preferences of the web chat in localStorage. Every value has a default, so the page also works where
 * storage is blocked or empty.
 */
import { useEffect, useState } from 'preact/hooks'
import type { Language } from '../../../core/language.ts'

export type Theme = 'system' | 'light' | 'dark'

/** What this browser remembers. */
export interface Settings {
  user: string
  /** The channel that was open last. */
  channel: string
  /** For each channel that was ever open, when the newest message seen there was posted, ISO 8601. */
  read: Record<string, string>
  /** When the page was first opened in this browser: older messages do not count as unread. */
  since?: string | undefined
  /** Whether the lab's cluster is shown beside the chat. */
  cluster: boolean
  language: Language
  theme: Theme
  /** What was typed, oldest first. */
  history: string[]
  /** The `startedAt` of the lab in which the person ended the tour. A new lab offers it again. */
  tourEndedIn?: number | undefined
}

/** The people whom "Speak as" offers. The lab gives each of them a role. */
export const labPeople: readonly string[] = ['viewer', 'operator', 'admin', 'student']

const storageKey = 'quorum'
const historyLength = 100

export function useSettings(): [Settings, (change: Partial<Settings>) => void] {
  const [settings, setSettings] = useState(loadSettings)
  useEffect(() => saveSettings(settings), [settings])
  return [settings, (change) => setSettings((previous) => ({ ...previous, ...change }))]
}

/** The history with one more line: the newest last, no line twice in a row. */
export function remember(history: string[], line: string): string[] {
  return history.at(-1) === line ? history : [...history, line].slice(-historyLength)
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
  }
}

/** Empty if the browser forbids storage, or another program wrote there. */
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
    // The storage is forbidden or full. The page works without it.
  }
}

/** The page for joining a class hands over its language once. */
function takeLanguageFromUrl(): Language | undefined {
  const language = new URLSearchParams(location.search).get('language')
  if (language !== 'en' && language !== 'es') return undefined
  history.replaceState(null, '', location.pathname + location.hash)
  return language
}

function browserLanguage(): Language {
  return navigator.languages
    .find((tag) => /^(es|en)\b/i.test(tag))
    ?.toLowerCase()
    .startsWith('es')
    ? 'es'
    : 'en'
}
