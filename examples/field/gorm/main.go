// Stores one profile for each user with Save of GORM, which inserts or updates.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

type Profile struct {
	Name  string `json:"name" gorm:"primaryKey"`
	Theme string `json:"theme"`
}

func main() {
	db, err := gorm.Open(postgres.Open(os.Getenv("DATABASE_URL")))
	if err != nil {
		log.Fatal(err)
	}
	route("PUT /profiles/{name}/{theme}", func(profile *Profile) error { return db.Save(profile).Error })
	route("DELETE /profiles/{name}", func(profile *Profile) error { return db.Delete(profile).Error })
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

func route(pattern string, handle func(*Profile) error) {
	http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		profile := Profile{Name: r.PathValue("name"), Theme: r.PathValue("theme")}
		if err := handle(&profile); err != nil {
			http.Error(w, "internal error", http.StatusInternalServerError)
			return
		}
		w.Header().Set("content-type", "application/json")
		json.NewEncoder(w).Encode(profile)
	})
}
