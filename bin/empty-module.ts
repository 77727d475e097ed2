/** Empty replacement for packages that a bundle imports but never uses. */
// biome-ignore lint/style/noDefaultExport: the importing package expects a default export
export default {};
