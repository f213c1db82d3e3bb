/**
 * Lets a command carry a URL that has secret parts, such as a signed download link, without storing them in clear.
 *
 * When a user's text arrives, such a URL is replaced by a stand-in, such as `https://example.com/a.iso?hidden-Ab3…`.
 * The stand-in is ordinary text, so it passes through sentences, forms, buttons, schedules and retries like any other
 * value. Only the code that needs the real URL asks for it. engine/store/url-store.ts keeps it encrypted.
 */
import { redact, redactAroundUrls, redactedPlaceholder, toPublicUrl } from '../redact.ts'

export interface HiddenUrls {
  /** Returns the text without its secrets, and with a stand-in for each URL that has secret parts. */
  hideSecrets(text: string): Promise<string>
  /**
   * Returns the real URL for a stand-in, and any other text as it is.
   * @throws UserError `url-gone` if the real URL is no longer stored
   */
  reveal(url: string): Promise<string>
}

/** Matches a text that starts with a stand-in. Its last 20 characters come from `RecordCrypto.name`. */
export const standInPattern = /^[a-zA-Z]+:\/\/[^?#]*\?hidden-[A-Za-z\d]{20}/

/**
 * Removes the secrets from a user's text. Also returns the real URL for each stand-in, for the caller to store. A text
 * that has already been through this function stays as it is.
 * @param nameOf Returns a keyed hash, so that the same URL always gets the same stand-in, which reveals nothing.
 */
export function separateSecrets(
  typed: string,
  nameOf: (url: string) => string,
): { text: string; urlsByStandIn: Map<string, string> } {
  const urlsByStandIn = new Map<string, string>()

  const text = redactAroundUrls(typed, (url) => {
    const publicUrl = toPublicUrl(url)
    if (url === publicUrl) return url
    // Keep a stand-in that the user has copied from a hint.
    if (url === standInPattern.exec(url)?.[0] && url.startsWith(`${publicUrl}?`)) return url
    // A URL that was copied from a card has lost its secret parts, and a webhook's has no public part.
    const isUsable = !url.includes(redactedPlaceholder) && publicUrl !== redactedPlaceholder
    if (!isUsable) return redact(url)

    // Leave the placeholder out of the path, because a value that contains it is refused.
    const standIn = `${publicUrl.replaceAll(redactedPlaceholder, 'hidden')}?hidden-${nameOf(url)}`
    urlsByStandIn.set(standIn, url)
    return standIn
  })
  return { text, urlsByStandIn }
}
