/** Converts a PNG to a `data:` URL, so that the image can be carried in a message as a string. */

export const toDataUrl = (png: Buffer): string => `data:image/png;base64,${png.toString('base64')}`
