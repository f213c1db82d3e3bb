/** A hook that fetches autocomplete suggestions for the web chat's input. */
import { useEffect, useState } from 'preact/hooks'
import type { Completion } from '../wire.ts'

const debounceMs = 80

/**
 * Returns the suggestions for `text`, or none if it is blank or `undefined`. Requests are debounced, and a response is
 * dropped if the text has changed since. Errors are ignored, because the message can still be sent without suggestions.
 */
export function useCompletion(
  text: string | undefined,
  fetchCompletions: (text: string, signal: AbortSignal) => Promise<{ items: Completion[] }>,
): Completion[] {
  const [result, setResult] = useState<{ text: string; items: Completion[] }>({ text: '', items: [] })
  useEffect(() => {
    if (!text?.trim()) return
    const abort = new AbortController()
    const timer = setTimeout(() => {
      fetchCompletions(text, abort.signal)
        .then(({ items }) => setResult({ text, items }))
        .catch(() => undefined)
    }, debounceMs)
    return () => {
      clearTimeout(timer)
      abort.abort()
    }
  }, [text])
  return result.text === text ? result.items : []
}
