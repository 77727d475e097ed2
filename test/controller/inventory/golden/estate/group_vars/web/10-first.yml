a: { from: web/10 }
b: web/10
only: web
