/**
 * The package has no types; these are the parts that the pictures use. It is CommonJS, so they are on its default
 * export.
 */
declare module 'gifenc' {
  export type Color = [red: number, green: number, blue: number]

  interface FrameOptions {
    palette: Color[] | undefined
    delay: number
    transparent: boolean
    transparentIndex: number
    dispose: number
  }

  const gifenc: {
    quantize(rgba: Uint8Array, maxColors: number): Color[]
    nearestColorIndex(palette: Color[], color: Color): number
    GIFEncoder(): {
      writeFrame(indexes: Uint8Array, width: number, height: number, options: FrameOptions): void
      finish(): void
      bytes(): Uint8Array
    }
  }
  export default gifenc
}
