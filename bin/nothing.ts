/** Empty replacement for packages that a bundle imports but never uses. */
// biome-ignore lint/style/noDefaultExport: whoever imports it asks for one
export default {};
