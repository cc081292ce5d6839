fluxVersion: "2.9"
